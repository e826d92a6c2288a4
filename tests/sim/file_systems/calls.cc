#include "tests/sim/file_systems/calls.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/aio_abi.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>
#include <stdexcept>

namespace plumbline::oracle {
namespace {

constexpr off_t kPageBytes = 4096;

using FlagNames = std::map<std::string, int>;
const FlagNames kOfOpen = {
    {"O_APPEND", O_APPEND}, {"O_DSYNC", O_DSYNC}, {"O_SYNC", O_SYNC}, {"O_DIRECT", O_DIRECT}};
const FlagNames kOfWrite = {
    {"RWF_APPEND", RWF_APPEND}, {"RWF_DSYNC", RWF_DSYNC}, {"RWF_SYNC", RWF_SYNC}};
const FlagNames kOfFallocate = {{"KEEP_SIZE", FALLOC_FL_KEEP_SIZE},
                                {"PUNCH_HOLE", FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE},
                                {"ZERO_RANGE", FALLOC_FL_ZERO_RANGE}};
const FlagNames kOfRange = {{"WAIT", SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER}};

// Submits one request, and waits for its result. The context is shared, because its end is slow.
long submit(iocb request) {
  static aio_context_t context = 0;
  if (context == 0 && ::syscall(SYS_io_setup, 1, &context) != 0) return -1;
  iocb* requests[] = {&request};
  io_event event{};
  if (::syscall(SYS_io_submit, context, 1, requests) != 1 ||
      ::syscall(SYS_io_getevents, context, 1, 1, &event, nullptr) != 1)
    return -1;
  if (event.res < 0) errno = static_cast<int>(-event.res);
  return event.res;
}

// Both file systems have one journal, so the sync of a changed file commits all earlier changes.
bool commit_journal() {
  const Descriptor file(::open("../unrelated", O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  return ::fchmod(file.get(), 0600) == 0 && ::fsync(file.get()) == 0;
}

}  // namespace

Calls split_calls(std::string_view text) {
  Calls calls;
  std::istringstream stream{std::string(text)};
  for (std::string call; std::getline(stream >> std::ws, call, ';');) calls.push_back(call);
  return calls;
}

std::string join_calls(const Calls& calls) { return fmt::format("{}", fmt::join(calls, "; ")); }

// VERB [PATH [OTHER | OFFSET [COUNT]]] [FLAG...]
struct Caller::Call {
  explicit Call(const std::string& line) {
    std::istringstream words(line.substr(is_of_kernel(line) ? 1 : 0));
    words >> verb >> path >> other;
    if (std::istringstream(other) >> offset) words >> count;
    words.clear();
    for (std::string word = other; !word.empty(); word.clear(), words >> word) flags.insert(word);
  }

  int bits_of(const FlagNames& names) const {
    int bits = 0;
    for (const auto& [name, bit] : names) bits |= flags.contains(name) ? bit : 0;
    return bits;
  }

  std::string verb, path, other;
  off_t offset = 0, count = 0;
  std::set<std::string> flags;
};

std::string Caller::perform(const Calls& calls) {
  ::umask(022);
  std::string failures;
  for (const std::string& line : calls) {
    if (is_failing(line)) {
      await_write_back();
      set_errors_(true);
    }
    errno = 0;
    if (!perform(Call(line)) && !is_of_kernel(line))
      failures += fmt::format("{}: {}\n", line, std::strerror(errno));
    if (is_failing(line)) set_errors_(false);
  }
  return failures;
}

// Otherwise the errors could strike an earlier write-back, and a later call would report them.
void Caller::await_write_back() {
  ::sync_file_range(held_.get(), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(".")) {
    if (entry.is_regular_file())
      ::sync_file_range(open(entry.path(), O_RDONLY), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE);
  }
}

bool Caller::perform(const Call& call) {
  const std::string& verb = call.verb;
  const char *path = call.path.c_str(), *other = call.other.c_str();
  if (verb == "create") return open(path, O_RDWR | O_CREAT | O_TRUNC) >= 0;
  if (verb == "hold" || verb == "tmpfile") {
    held_ = Descriptor(::open(path, O_RDWR | (verb == "hold" ? 0 : O_TMPFILE), 0644));
    return held_.get() >= 0;
  }
  if (verb == "close") {
    mappings_.clear();
    files_.clear();
    return true;
  }

  if (verb == "write") return write(call);
  if (verb == "store" || verb == "msync") return use_mapping(call);
  if (verb == "truncate") return ::ftruncate(open(path, O_RDWR), call.offset) == 0;
  if (verb == "fallocate")
    return ::fallocate(open(path, O_RDWR), call.bits_of(kOfFallocate), call.offset, call.count) ==
           0;

  if (verb == "mkdir") return ::mkdir(path, 0755) == 0;
  if (verb == "rmdir") return ::rmdir(path) == 0;
  if (verb == "unlink") return ::unlink(path) == 0;
  if (verb == "symlink") return ::symlink(other, path) == 0;
  if (verb == "rename") return ::rename(path, other) == 0;
  if (verb == "exchange") return ::renameat2(AT_FDCWD, path, AT_FDCWD, other, RENAME_EXCHANGE) == 0;
  if (verb == "link" && call.path != "@") return ::link(path, other) == 0;
  if (verb == "link") {
    const std::string held = fmt::format("/proc/self/fd/{}", held_.get());
    return ::linkat(AT_FDCWD, held.c_str(), AT_FDCWD, other, AT_SYMLINK_FOLLOW) == 0;
  }
  if (verb == "chmod") return ::fchmod(open(path, O_RDONLY), std::stoi(other, nullptr, 8)) == 0;

  if ((verb == "fsync" || verb == "fdatasync") && call.flags.contains("AIO")) {
    iocb request{};
    request.aio_lio_opcode = verb == "fsync" ? IOCB_CMD_FSYNC : IOCB_CMD_FDSYNC;
    request.aio_fildes = static_cast<std::uint32_t>(open(path, O_RDONLY));
    return submit(request) == 0;
  }
  if (verb == "fsync") return ::fsync(open(path, O_RDONLY)) == 0;
  if (verb == "fdatasync") return ::fdatasync(open(path, O_RDONLY)) == 0;
  if (verb == "sync_file_range")
    return ::sync_file_range(open(path, O_RDONLY), call.offset, call.count,
                             SYNC_FILE_RANGE_WRITE | call.bits_of(kOfRange)) == 0;
  // Since Linux 5.8 it reports an earlier failed sync once more. A host has the calls of Linux 5.0.
  if (verb == "syncfs") return ::syncfs(open(".", O_RDONLY)) == 0 || errno == EIO;
  if (verb == "commit") return commit_journal();
  throw std::invalid_argument("there is no call " + verb + "; README.md lists the calls");
}

bool Caller::write(const Call& call) {
  alignas(kPageBytes) static std::array<char, 4 * kPageBytes> bytes;
  if (call.count > std::ssize(bytes)) throw std::invalid_argument("write at most 16384 bytes");
  bytes.fill(letter_++);
  const int file = open(call.path, O_RDWR | call.bits_of(kOfOpen));
  const iovec piece{bytes.data(), static_cast<std::size_t>(call.count)};
  const int flags = call.bits_of(kOfWrite);
  if (call.flags.contains("AIO")) {
    iocb request{};
    request.aio_lio_opcode = IOCB_CMD_PWRITE;
    request.aio_fildes = static_cast<std::uint32_t>(file);
    request.aio_rw_flags = flags;
    request.aio_buf = reinterpret_cast<std::uintptr_t>(piece.iov_base);
    request.aio_nbytes = piece.iov_len;
    request.aio_offset = call.offset;
    return submit(request) == call.count;
  }
  if (flags != 0) return ::pwritev2(file, &piece, 1, call.offset, flags) == call.count;
  if (call.flags.contains("O_APPEND")) return ::writev(file, &piece, 1) == call.count;
  return ::pwrite(file, piece.iov_base, piece.iov_len, call.offset) == call.count;
}

// Maps the whole file. A range that ends after the file is cut there.
bool Caller::use_mapping(const Call& call) {
  const int file = open(call.path, O_RDWR);
  const off_t size = ::lseek(file, 0, SEEK_END), end = std::min(size, call.offset + call.count);
  if (call.offset >= end) return true;
  void* mapping = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapping == MAP_FAILED) return false;
  mappings_.emplace_back(mapping, [size](void* pages) { ::munmap(pages, size); });
  char* bytes = static_cast<char*>(mapping);
  const off_t page = call.offset - call.offset % kPageBytes;
  if (call.verb == "msync") return ::msync(bytes + page, end - page, MS_SYNC) == 0;
  std::fill(bytes + call.offset, bytes + end, letter_++);
  return true;
}

int Caller::open(const std::string& path, int flags) {
  if (path == "@") return held_.get();
  return files_.emplace_back(::open(path.c_str(), flags | O_NOFOLLOW, 0644)).get();
}

}  // namespace plumbline::oracle
