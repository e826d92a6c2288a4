#include "sim/linux/debug/call_text.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/futex.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <filesystem>
#include <sstream>

#include "nodes/base/assert.h"
#include "sim/linux/debug/option_names.h"
#include "sim/linux/supervisor/call_table.h"

namespace plumbline::supervisor {
namespace {

constexpr std::size_t kShownBytesMax = 64;
constexpr std::size_t kShownPathBytesMax = 512;
constexpr std::size_t kShownItemsMax = 8;
constexpr long kErrorMax = 4095;

// By number, from 1. glibc has functions for these names only from version 2.32 on.
constexpr const char* kErrorNames =
    "EPERM ENOENT ESRCH EINTR EIO ENXIO E2BIG ENOEXEC EBADF ECHILD EAGAIN ENOMEM EACCES EFAULT "
    "ENOTBLK EBUSY EEXIST EXDEV ENODEV ENOTDIR EISDIR EINVAL ENFILE EMFILE ENOTTY ETXTBSY EFBIG "
    "ENOSPC ESPIPE EROFS EMLINK EPIPE EDOM ERANGE EDEADLK ENAMETOOLONG ENOLCK ENOSYS ENOTEMPTY "
    "ELOOP 41 ENOMSG EIDRM ECHRNG EL2NSYNC EL3HLT EL3RST ELNRNG EUNATCH ENOCSI EL2HLT EBADE EBADR "
    "EXFULL ENOANO EBADRQC EBADSLT 58 EBFONT ENOSTR ENODATA ETIME ENOSR ENONET ENOPKG EREMOTE "
    "ENOLINK EADV ESRMNT ECOMM EPROTO EMULTIHOP EDOTDOT EBADMSG EOVERFLOW ENOTUNIQ EBADFD EREMCHG "
    "ELIBACC ELIBBAD ELIBSCN ELIBMAX ELIBEXEC EILSEQ ERESTART ESTRPIPE EUSERS ENOTSOCK "
    "EDESTADDRREQ EMSGSIZE EPROTOTYPE ENOPROTOOPT EPROTONOSUPPORT ESOCKTNOSUPPORT EOPNOTSUPP "
    "EPFNOSUPPORT EAFNOSUPPORT EADDRINUSE EADDRNOTAVAIL ENETDOWN ENETUNREACH ENETRESET "
    "ECONNABORTED ECONNRESET ENOBUFS EISCONN ENOTCONN ESHUTDOWN ETOOMANYREFS ETIMEDOUT "
    "ECONNREFUSED EHOSTDOWN EHOSTUNREACH EALREADY EINPROGRESS ESTALE EUCLEAN ENOTNAM ENAVAIL "
    "EISNAM EREMOTEIO EDQUOT ENOMEDIUM EMEDIUMTYPE ECANCELED ENOKEY EKEYEXPIRED EKEYREVOKED "
    "EKEYREJECTED EOWNERDEAD ENOTRECOVERABLE ERFKILL EHWPOISON ";
constexpr const char* kSignalNames =
    "SIGHUP SIGINT SIGQUIT SIGILL SIGTRAP SIGABRT SIGBUS SIGFPE SIGKILL SIGUSR1 SIGSEGV SIGUSR2 "
    "SIGPIPE SIGALRM SIGTERM SIGSTKFLT SIGCHLD SIGCONT SIGSTOP SIGTSTP SIGTTIN SIGTTOU SIGURG "
    "SIGXCPU SIGXFSZ SIGVTALRM SIGPROF SIGWINCH SIGIO SIGPWR SIGSYS";

std::string name_in(const char* names, long number) {
  std::istringstream words(names);
  long count = 0;
  for (std::string name; words >> name;) {
    if (++count == number) return name;
  }
  return std::to_string(number);
}

std::string escape_bytes(std::string_view bytes) {
  constexpr std::string_view kSpecial = "\"\\\n\r\t", kLetters = "\"\\nrt";
  std::string text;
  for (const char byte : bytes) {
    if (const std::size_t index = kSpecial.find(byte); index != kSpecial.npos) {
      text += {'\\', kLetters[index]};
    } else if (byte >= ' ' && byte <= '~') {
      text += byte;
    } else {
      text += fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
    }
  }
  return text;
}

std::string quote_bytes(std::string_view bytes, std::size_t size_max = kShownBytesMax) {
  return '"' + escape_bytes(bytes.substr(0, size_max)) + (bytes.size() > size_max ? "\"..." : "\"");
}

std::string text_of_number(Word value) { return value == 0 ? "0" : fmt::format("{:#x}", value); }

std::string text_of_buffer(const Tracee& thread, Word address, Word size) {
  std::string bytes(std::min<Word>(size, kShownBytesMax + 1), '\0');
  thread.read(address, bytes.data(), bytes.size());
  return quote_bytes(bytes);
}

// Only the first `filled` bytes have a meaning.
std::string text_of_vector(const Tracee& thread, Word address, Word count, Word filled) {
  std::vector<std::string> items;
  for (Word i = 0; i < std::min<Word>(count, kShownItemsMax); ++i) {
    const auto item = thread.load<iovec>(address + i * sizeof(iovec));
    const Word size = std::min<Word>(item.iov_len, filled);
    items.push_back(fmt::format("{{{}, {}}}",
                                text_of_buffer(thread, std::bit_cast<Word>(item.iov_base), size),
                                item.iov_len));
    filled -= size;
  }
  return fmt::format("[{}{}]", fmt::join(items, ", "), count > kShownItemsMax ? ", ..." : "");
}

std::string text_of_address(const Tracee& thread, Word address, Word size) {
  sockaddr_storage any{};
  thread.read(address, &any, std::min<Word>(static_cast<socklen_t>(size), sizeof any));
  char host[INET6_ADDRSTRLEN] = {};
  if (sockaddr_in ip{}; any.ss_family == AF_INET) {
    std::memcpy(&ip, &any, sizeof ip);
    ::inet_ntop(AF_INET, &ip.sin_addr, host, sizeof host);
    return fmt::format("{}:{}", host, ntohs(ip.sin_port));
  }
  if (sockaddr_in6 ip{}; any.ss_family == AF_INET6) {
    std::memcpy(&ip, &any, sizeof ip);
    ::inet_ntop(AF_INET6, &ip.sin6_addr, host, sizeof host);
    return fmt::format("[{}]:{}", host, ntohs(ip.sin6_port));
  }
  if (any.ss_family != AF_UNIX) return fmt::format("{{family {}}}", any.ss_family);
  sockaddr_un local{};
  std::memcpy(&local, &any, sizeof local);
  // An abstract name begins with a null.
  return quote_bytes({local.sun_path, 1 + ::strnlen(local.sun_path + 1, sizeof local.sun_path - 1)},
                     kShownPathBytesMax);
}

std::string text_of_message(const Tracee& thread, Word address, Word filled) {
  const auto message = thread.load<msghdr>(address);
  std::string text =
      text_of_vector(thread, std::bit_cast<Word>(message.msg_iov), message.msg_iovlen, filled);
  if (message.msg_name == nullptr || message.msg_namelen == 0) return text;
  return fmt::format(
      "{{{}, {}}}",
      text_of_address(thread, std::bit_cast<Word>(message.msg_name), message.msg_namelen), text);
}

std::string text_of_descriptor(const Tracee& thread, int descriptor) {
  std::error_code error;
  std::string path = std::filesystem::read_symlink(thread.path_of(descriptor), error);
  if (error) return std::to_string(descriptor);
  // These names have numbers of the kernel, which differ between replays.
  if (path.starts_with("pipe:") || path.starts_with("socket:")) path.resize(path.find(':'));
  if (path.starts_with("/proc/") && path.find_first_of("0123456789") == 6) path = "/proc/...";
  return fmt::format("{}<{}>", descriptor, escape_bytes(path.substr(0, kShownPathBytesMax)));
}

std::string text_of_open_flags(unsigned flags) {
  // A flag that includes another one precedes it.
  constexpr std::pair<unsigned, const char*> kFlags[] = {
      {O_CREAT, "O_CREAT"},     {O_EXCL, "O_EXCL"},           {O_NOCTTY, "O_NOCTTY"},
      {O_TRUNC, "O_TRUNC"},     {O_APPEND, "O_APPEND"},       {O_NONBLOCK, "O_NONBLOCK"},
      {O_SYNC, "O_SYNC"},       {O_DSYNC, "O_DSYNC"},         {O_DIRECT, "O_DIRECT"},
      {O_TMPFILE, "O_TMPFILE"}, {O_DIRECTORY, "O_DIRECTORY"}, {O_NOFOLLOW, "O_NOFOLLOW"},
      {O_NOATIME, "O_NOATIME"}, {O_CLOEXEC, "O_CLOEXEC"},     {O_PATH, "O_PATH"}};
  constexpr const char* kAccess[] = {"O_RDONLY", "O_WRONLY", "O_RDWR", "O_ACCMODE"};
  std::string text = kAccess[flags & O_ACCMODE];
  flags &= ~O_ACCMODE;
  for (const auto& [flag, name] : kFlags) {
    if ((flags & flag) != flag) continue;
    (text += '|') += name;
    flags &= ~flag;
  }
  return flags == 0 ? text : text + '|' + text_of_number(flags);
}

std::string text_of_futex_operation(int operation) {
  constexpr const char* kNames =
      "WAIT WAKE FD REQUEUE CMP_REQUEUE WAKE_OP LOCK_PI UNLOCK_PI TRYLOCK_PI WAIT_BITSET "
      "WAKE_BITSET";
  const int command = operation & FUTEX_CMD_MASK;
  if (command < 0 || command > FUTEX_WAKE_BITSET) return text_of_number(operation);
  return "FUTEX_" + name_in(kNames, command + 1) +
         (operation & FUTEX_PRIVATE_FLAG ? "_PRIVATE" : "") +
         (operation & FUTEX_CLOCK_REALTIME ? "|FUTEX_CLOCK_REALTIME" : "");
}

std::vector<std::string> load_words(const Tracee& thread, Word address) {
  std::vector<std::string> words;
  for (; words.size() <= kShownItemsMax && thread.load<Word>(address) != 0; address += sizeof(Word))
    words.push_back(thread.read_text(thread.load<Word>(address)));
  return words;
}

bool is_filled_by_call(Argument argument) {
  return argument == Argument::kOut || argument == Argument::kOutVector ||
         argument == Argument::kOutMessage || argument == Argument::kOutPair;
}

// `filled` is the result of the call for what it fills, and otherwise no limit.
std::string text_of_argument(const Tracee& thread, const Call& call, int index, Word filled) try {
  const Word value = call.args[index];
  const int number = call.int_arg(index);
  const Word size = index + 1 < std::ssize(call.args) ? call.args[index + 1] : 0;
  switch (row_of(call.number).arguments[index]) {
    case Argument::kAbsent:
    case Argument::kHex: break;
    case Argument::kInt: return std::to_string(number);
    case Argument::kLong: return std::to_string(static_cast<long>(value));
    case Argument::kMode: return fmt::format("{:#o}", value & 0xffff);
    case Argument::kFd: return text_of_descriptor(thread, number);
    case Argument::kAt: return number == AT_FDCWD ? "AT_FDCWD" : text_of_descriptor(thread, number);
    case Argument::kText:
    case Argument::kPath:
    case Argument::kAsked:
    case Argument::kOpened:
    case Argument::kExecuted: return quote_bytes(thread.read_text(value), kShownPathBytesMax);
    case Argument::kOpenFlags: return text_of_open_flags(number);
    case Argument::kCommand: return name_of_fcntl(number);
    case Argument::kFutexOperation: return text_of_futex_operation(number);
    case Argument::kSignal: return name_of_signal(number);
    case Argument::kTime: {
      const auto time = thread.load<timespec>(value);
      return fmt::format("{}.{:09}s", time.tv_sec, time.tv_nsec);
    }
    case Argument::kWords: return text_of_words(load_words(thread, value));
    case Argument::kIn:
    case Argument::kOut: return text_of_buffer(thread, value, std::min(size, filled));
    case Argument::kInVector:
    case Argument::kOutVector:
      return text_of_vector(thread, value, static_cast<unsigned>(size), filled);
    case Argument::kAddress:
      if (value == 0) break;
      return text_of_address(thread, value, size);
    case Argument::kInMessage:
    case Argument::kOutMessage: return text_of_message(thread, value, filled);
    case Argument::kOutPair: return fmt::format("{}", thread.load<std::array<int, 2>>(value));
  }
  return text_of_number(value);
} catch (const BadAddress&) {
  return text_of_number(call.args[index]);
}

std::string text_of_call(long number, const std::vector<std::string>& arguments) {
  const char* const name = row_of(number).name;
  return fmt::format("{}({})", name != nullptr ? name : "syscall_" + std::to_string(number),
                     fmt::join(arguments, ", "));
}

}  // namespace

CallText::CallText(const Tracee& thread) : call_(thread.call()) {
  PLUMB_ASSERT(thread.is_before_call());
  for (const Argument argument : row_of(call_.number).arguments) {
    const int index = static_cast<int>(arguments_.size());
    if (argument == Argument::kAbsent) break;
    // Unless open creates a file, its mode is whatever the register held.
    if (argument == Argument::kMode && index > 0 &&
        row_of(call_.number).arguments[index - 1] == Argument::kOpenFlags &&
        (call_.args[index - 1] & O_CREAT) == 0 && (call_.args[index - 1] & O_TMPFILE) != O_TMPFILE)
      break;
    arguments_.push_back(is_filled_by_call(argument)
                             ? text_of_number(call_.args[index])
                             : text_of_argument(thread, call_, index, ~Word{0}));
  }
}

std::string CallText::without_result() const { return text_of_call(call_.number, arguments_); }

std::string CallText::with_result(const Tracee& thread, long result) const {
  if (result < 0 && result >= -kErrorMax)
    return without_result() + " = -1 " + name_in(kErrorNames, -result);
  std::vector<std::string> arguments = arguments_;
  for (int index = 0; index < std::ssize(arguments); ++index) {
    if (is_filled_by_call(row_of(call_.number).arguments[index]))
      arguments[index] = text_of_argument(thread, call_, index, result);
  }
  const bool is_address = call_.number == SYS_mmap || call_.number == SYS_mremap ||
                          call_.number == SYS_brk || call_.number == SYS_shmat;
  return text_of_call(call_.number, arguments) + " = " +
         (is_address ? text_of_number(result) : std::to_string(result));
}

std::string name_of_signal(int signal) { return name_in(kSignalNames, signal); }

std::string text_of_words(const std::vector<std::string>& words) {
  std::vector<std::string> shown;
  for (const std::string& word : words) {
    shown.push_back(shown.size() < kShownItemsMax ? quote_bytes(word) : "...");
    if (shown.size() > kShownItemsMax) break;
  }
  return fmt::format("[{}]", fmt::join(shown, ", "));
}

}  // namespace plumbline::supervisor
