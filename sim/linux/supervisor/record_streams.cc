#include "sim/linux/supervisor/record_streams.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/files/real_file.h"
#include "sim/linux/inputs/whole_file.h"
#include "sim/linux/machine/disk_mounts.h"
#include "sim/linux/protocol/sdk_paths.h"
#include "sim/linux/records/record_folder.h"
#include "sim/linux/supervisor/call_table.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/supervisor/sdk_image.h"

namespace plumbline::supervisor {
namespace {

namespace fs = std::filesystem;

Descriptor sdk_folder;  // which all hosts share; a Maelstrom node has none

void create_sdk_file(const std::string& path, const std::string& bytes, int mode) {
  require_of_machine(inputs::write_file(path, bytes), "write " + path);
  fs::permissions(path, static_cast<fs::perms>(mode));
}

void send_records(const Program& program, const std::vector<std::string>& records) {
  for (const std::string& line : records) {
    if (program.host != nullptr) {
      program.host->send(process_note::Record{line});
    } else if (!program.dump) {
      write_all(STDOUT_FILENO, record_line(line));
    }
  }
}

void take_and_erase(const Program& program, const Descriptor& file, records::RecordSplitter& into) {
  const std::vector<file_note::Piece> pieces = read_pieces(file, 0, kFileBytesMax);
  if (pieces.empty()) return;
  std::string bytes;
  for (const file_note::Piece& piece : pieces) bytes += piece.bytes;
  require_of_machine(
      ::fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, kFileBytesMax) == 0,
      "erase the records that were read");
  bytes.erase(bytes.find_last_not_of('\0') + 1).erase(0, bytes.find_first_not_of('\0'));
  send_records(program, into.add(bytes));
}

void take_from_sdk_folder(Program& program) {
  if (program.host == nullptr) return;
  for (const char* const name : records::kRecordFiles) {
    struct stat facts{};
    if (::fstatat(sdk_folder.get(), name, &facts, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISREG(facts.st_mode) || facts.st_blocks == 0)
      continue;
    take_and_erase(program, Descriptor(::openat(sdk_folder.get(), name, O_RDWR | O_CLOEXEC)),
                   program.streams.records_in_folder);
  }
}

bool names_records(const Program& program, const fs::path& path) {
  if (std::ranges::count(records::kRecordFiles, path.filename().string()) == 0) return false;
  std::error_code missing;
  const fs::path folder = fs::weakly_canonical(path.parent_path(), missing);
  return folder == kSdkFolder || (program.host == nullptr && folder == kRecordsFolderOfNode);
}

// The lock lasts as long as any process has the file open or mapped.
bool open_records(Program& program, Thread& thread, const Call& call, int index) {
  const int flags = call.number == SYS_creat ? O_WRONLY : call.int_arg(index + 1);
  if ((flags & O_ACCMODE) == O_RDONLY) return false;
  take_all_records(program);
  const std::string path = thread.read_text(call.args[index]);
  if (path.find("sdk.json") == std::string::npos ||
      !names_records(program, absolute_path(thread, index == 0 ? AT_FDCWD : call.int_arg(0), path)))
    return false;
  const long opened = thread.attempt(
      {SYS_memfd_create, {pass_text(thread, kNameOfRecords), flags & O_CLOEXEC ? MFD_CLOEXEC : 0}});
  if (opened < 0) return true;
  Descriptor own(::open(thread.path_of(static_cast<int>(opened)).c_str(), O_RDWR | O_CLOEXEC));
  require_of_machine(
      own.get() >= 0 && thread.attempt_next({SYS_flock, {static_cast<Word>(opened), LOCK_SH}}) == 0,
      "open a file for records");
  thread.answer(opened);
  program.streams.records.push_back({std::move(own)});
  return true;
}

bool has_record_stream(const Program& program, const Thread& thread, const Call& call) {
  return !program.streams.records.empty() &&
         program.streams.kind_of(thread.tid(), call.int_arg(0)) == FileKind::kRecords;
}

}  // namespace

void create_sdk_folder() {
  fs::create_directory(kSdkFolder);
  fs::permissions(kSdkFolder, fs::perms::all);
  sdk_folder = open_path(kSdkFolder);
  require_of_machine(sdk_folder.get() >= 0, std::string("open ") + kSdkFolder);
  for (const char* name : records::kRecordFiles)
    create_sdk_file(fs::path(kSdkFolder) / name, "", 0666);
  for (const char* path : {kSdkLibraryPath, kStopFaultsPath})
    create_sdk_file(path, sdk_image(), 0555);
}

bool handle_record_call(Program& program, Thread& thread, const Call& call) {
  switch (call.number) {
    case SYS_open:
    case SYS_creat: return open_records(program, thread, call, 0);
    case SYS_openat: return open_records(program, thread, call, 1);
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_sendfile:
      if (!has_record_stream(program, thread, call)) return false;
      thread.complete(call);
      take_records(program);
      program.scheduler.count_log();  // so that one more assertion moves no later event
      return true;
    case SYS_flock:  // no other open shares the file
    case SYS_fchmod:
      if (!has_record_stream(program, thread, call)) return false;
      thread.answer(0);
      return true;
    default:
      if (std::ranges::count(row_of(call.number).arguments, Argument::kPath) > 0)
        take_from_sdk_folder(program);
      return false;
  }
}

void take_records(Program& program) {
  for (RecordStream& stream : program.streams.records)
    take_and_erase(program, stream.file, stream.splitter);
}

void take_all_records(Program& program) {
  take_records(program);
  program.streams.records.remove_if([&](RecordStream& stream) {
    const bool is_closed = ::flock(stream.file.get(), LOCK_EX | LOCK_NB) == 0;
    if (is_closed) send_records(program, stream.splitter.finish());
    return is_closed;
  });
  take_from_sdk_folder(program);
}

}  // namespace plumbline::supervisor
