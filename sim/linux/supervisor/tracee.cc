#include "sim/linux/supervisor/tracee.h"

#include <elf.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <tuple>
#include <utility>

#include "nodes/base/assert.h"
#include "sim/linux/inputs/whole_file.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/supervisor/filter.h"
#include "sim/linux/supervisor/linux_numbers.h"
#include "sim/linux/threads/vdso.h"

namespace plumbline::supervisor {
namespace {

// Results that only the kernel and a tracer see.
constexpr long kRestartIfAsked = -512;  // ERESTARTSYS
constexpr long kRestartAlways = -513;   // ERESTARTNOINTR
constexpr long kRestartLater = -516;    // ERESTART_RESTARTBLOCK

constexpr Word kIgnoredByDefault = (1 << SIGCHLD | 1 << SIGCONT | 1 << SIGURG | 1 << SIGWINCH) >> 1;
constexpr Word kOfCrash = (Word{1} << SIGSYS | 1 << SIGSEGV | 1 << SIGBUS | 1 << SIGFPE |
                           1 << SIGILL | 1 << SIGABRT | 1 << SIGTRAP) >>
                          1;

// An interrupt comes only after much CPU time, so it never finds these calls asleep, and otherwise
// they do not look at signals. A read arrives here only for a file that never blocks.
bool ignores_interrupt(long number) {
  constexpr long kNumbers[] = {
      SYS_read,   SYS_pread64,   SYS_open,    SYS_openat,   SYS_close,      SYS_dup2,
      SYS_dup3,   SYS_epoll_ctl, SYS_stat,    SYS_lstat,    SYS_newfstatat, SYS_statx,
      SYS_access, SYS_faccessat, kFaccessat2, SYS_readlink, SYS_readlinkat, SYS_chdir};
  return std::ranges::contains(kNumbers, number);
}

bool is_interrupt(int status) { return status >> 16 == PTRACE_EVENT_STOP; }

void check_copied(ssize_t copied, std::size_t size) {
  if (copied < 0 && (errno == EPERM || errno == ENOSYS)) {
    throw cannot_trace(fmt::format("no access to its memory: {}", std::strerror(errno)));
  }
  if (copied != static_cast<ssize_t>(size)) throw BadAddress{};
}

// All are 0 if the thread has gone.
struct SignalMasks {
  Word pending = 0;  // for the thread or its process
  Word blocked = 0;
  Word ignored = 0;
  Word caught = 0;
};

SignalMasks signal_masks(pid_t thread) {
  const std::string status = inputs::bytes_of_file(fmt::format("/proc/{}/status", thread));
  const auto mask = [&](std::string_view name) -> Word {
    const std::size_t at = status.find(name);
    return at == std::string::npos ? 0 : std::strtoull(&status[at + name.size()], nullptr, 16);
  };
  return {mask("\nSigPnd:") | mask("\nShdPnd:"), mask("\nSigBlk:"), mask("\nSigIgn:"),
          mask("\nSigCgt:")};
}

}  // namespace

void Tracee::prepare_unseen_read(int descriptor) const {
  if (children_.before_unseen_read) children_.before_unseen_read(path_of(descriptor));
}

void Tracee::begin_watched_call() {
  const Call made = call();
  if (is_memory_call(made.number)) {
    if (before_memory_call) before_memory_call();
    if (made.number == SYS_mmap && (made.args[3] & MAP_ANONYMOUS) == 0)
      prepare_unseen_read(made.int_arg(4));
    return;
  }
  if (made.number == SYS_lseek) return prepare_unseen_read(made.int_arg(0));
  if (made.number != SYS_rt_sigaction) {
    const Word flags = made.number == SYS_vfork ? CLONE_VM | CLONE_VFORK | SIGCHLD : SIGCHLD;
    const Call clone = made.number == SYS_clone ? made : Call{SYS_clone, {flags}};
    fork_ = made;
    return set_call(clone.with(0, clone.args[0] | CLONE_PARENT));
  }
  if (made.args[1] == 0 || made.args[3] != sizeof(Word)) return;
  try {
    using enum Family::ChildAction;
    const auto action = load<SignalAction>(made.args[1]);
    if (made.args[0] == SIGTRAP) return static_cast<void>(new_trap_action = action);
    new_child_action = action.handler == reinterpret_cast<Word>(SIG_IGN) ? kIgnores
                       : action.flags & SA_NOCLDWAIT                     ? kNoWait
                                                                         : kWaits;
  } catch (const BadAddress&) {
    return;  // the kernel lets the call fail
  }
}

void Tracee::start(int request, int signal) {
  if (is_before_watched_call()) begin_watched_call();
  if (std::exchange(has_changed_registers_, false)) ::ptrace(PTRACE_SETREGS, tid_, 0, &registers_);
  children_.move_to_own_core(tid_, core_);
  address_of_text_ = 0;
  if (observer != nullptr) request = observer->before_run(*this, request);
  ::ptrace(static_cast<decltype(PTRACE_CONT)>(request), tid_, 0, long{signal});
}

int Tracee::note_stop(int status) {
  if (WIFSTOPPED(status)) ::ptrace(PTRACE_GETREGS, tid_, 0, &registers_);
  if (const std::optional<Call> fork = std::exchange(fork_, {})) set_call(*fork);
  is_stopped_by_filter_ = status >> 16 == PTRACE_EVENT_SECCOMP;
  is_in_clone_ = status >> 16 >= PTRACE_EVENT_FORK && status >> 16 <= PTRACE_EVENT_CLONE;
  return status;
}

// Returns nothing if the thread still runs at the end of the patience.
std::optional<int> Tracee::await_stop(int request, const std::optional<Patience>& limit) {
  for (;; start(request, 0)) {
    const std::optional<int> status = children_.wait(tid_, limit);
    if (status) note_stop(*status);
    if (!status || observer == nullptr || !observer->hides_stop(*this, *status)) return status;
  }
}

int Tracee::resume(int request, int signal) {
  start(request, signal);
  const int status = *await_stop(request);
  const bool is_stale = std::exchange(may_have_interrupt_, false) && is_interrupt(status);
  return is_stale ? resume(request, 0) : status;
}

void Tracee::resume_within_call(int request) {
  if (!WIFSTOPPED(resume(request, 0))) throw killed_from_outside(SIGKILL);
}

int Tracee::run(int signal) {
  if (!patience) return resume(PTRACE_CONT, signal);
  // An interrupt might cut this call short, or make the filter stop it twice.
  const bool is_safe = is_before_call() && !may_have_interrupt_ && ignores_interrupt(call().number);
  if (!is_safe && is_before_call()) {
    const int status = resume(PTRACE_SYSCALL, signal);
    if (!WIFSTOPPED(status) || status >> 16 != 0) return status;
  }
  start(PTRACE_CONT, signal);
  const std::optional<int> status = await_stop(PTRACE_CONT, patience);
  const bool may_be_stale = std::exchange(may_have_interrupt_, false);
  if (!status) return interrupt();
  return may_be_stale && is_interrupt(*status) ? run() : *status;
}

int Tracee::interrupt() {
  const user_regs_struct before = registers_;
  ::ptrace(PTRACE_INTERRUPT, tid_, 0, 0);
  const int status = *await_stop(PTRACE_CONT);
  if (is_interrupt(status)) {
    if (std::memcmp(&before, &registers_, sizeof before) != 0) complete_interrupted_call();
    return status;
  }
  // If the thread had stopped already, the interrupt is still pending. It must not reach a call.
  may_have_interrupt_ = true;
  if (!is_before_call()) return status;
  rewind_call();
  finish();  // any stop takes the interrupt with it
  return resume(PTRACE_CONT, 0);
}

void Tracee::rewind_call() {
  constexpr Word kBytesOfSyscall = 2;
  answer(call().number);
  registers_.rip -= kBytesOfSyscall;
}

// The calls that pass never block, but a few end early for a signal, and so for an interrupt.
void Tracee::complete_interrupted_call() {
  const Call first = call();
  const auto result = static_cast<long>(registers_.rax);
  if (first.number != -1 && result == -EINTR) return repeat();
  if ((first.number != SYS_getdents && first.number != SYS_getdents64) || result <= 0) return;
  const user_regs_struct after = registers_;
  set_call(first.with(1, first.args[1] + result).with(2, first.args[2] - result));
  rewind_call();
  finish();  // to its entry
  finish();
  const long more = std::max(static_cast<long>(registers_.rax), 0L);
  change_registers() = after;
  registers_.rax += more;
}

int Tracee::step(int signal) { return resume(PTRACE_SINGLESTEP, signal); }

void Tracee::finish() { resume_within_call(PTRACE_SYSCALL); }

int Tracee::run_to_result() { return resume(PTRACE_SYSCALL, 0); }

bool Tracee::is_before_call() const { return is_stopped_by_filter_ && call().number != -1; }

bool Tracee::is_before_watched_call() const { return is_before_call() && is_watched(call()); }

bool Tracee::will_repeat_call() const {
  const auto result = static_cast<long>(registers_.rax);
  return call().number != -1 && result <= kRestartIfAsked && result >= kRestartLater;
}

user_regs_struct& Tracee::change_registers() {
  has_changed_registers_ = true;
  return registers_;
}

void Tracee::move_to(pid_t copy) {
  tid_ = copy;
  core_ = -1;
  may_have_interrupt_ = false;
  has_changed_registers_ = true;
  if (is_in_clone_) answer(0);  // the original has made the child
}

void Tracee::restart_from(const user_regs_struct& registers, bool is_at_filter) {
  change_registers() = registers;
  is_stopped_by_filter_ = is_at_filter;
  if (is_before_call()) rewind_call();
}

void Tracee::load_registers() { ::ptrace(PTRACE_GETREGS, tid_, 0, &registers_); }

std::string Tracee::vector_registers() const {
  std::string bytes(16 << 10, '\0');
  iovec area{bytes.data(), bytes.size()};
  if (::ptrace(PTRACE_GETREGSET, tid_, NT_X86_XSTATE, &area) != 0)
    ::ptrace(PTRACE_GETREGSET, tid_, NT_PRFPREG, &area);
  // The header says which parts were in use when the kernel last saved them.
  return bytes.substr(0, area.iov_len).erase(464, 112);
}

Call Tracee::call() const {
  const user_regs_struct& r = registers_;
  return {static_cast<long>(r.orig_rax), {r.rdi, r.rsi, r.rdx, r.r10, r.r8, r.r9}};
}

void Tracee::answer(long result) {
  change_registers().orig_rax = -1;
  registers_.rax = result;
}

void Tracee::set_call(const Call& call) {
  user_regs_struct& r = change_registers();
  r.orig_rax = call.number;
  std::tie(r.rdi, r.rsi, r.rdx, r.r10, r.r8, r.r9) = std::tuple_cat(call.args);
}

long Tracee::replace_call(const Call& call, bool may_block) {
  const user_regs_struct before = registers_;
  user_regs_struct& r = registers_;
  set_call(call);
  // To the call, the pending interrupt looks like a signal: it does what it can at once, and
  // returns where it would sleep. The interrupt then stops the thread before the kernel restarts
  // the call.
  if (may_block) ::ptrace(PTRACE_INTERRUPT, tid_, 0, 0);
  resume_within_call(may_block ? PTRACE_CONT : PTRACE_SYSCALL);
  long result = static_cast<long>(r.rax);
  if (result == -EINTR || result == kRestartLater) result = kBlocked;
  change_registers() = before;
  r.rax = result;
  return result == kRestartIfAsked ? kBlocked : result;
}

void Tracee::repeat() { change_registers().rax = kRestartAlways; }

void Tracee::repeat_unless_interrupted() { change_registers().rax = kRestartIfAsked; }

long Tracee::attempt_next(const Call& call) {
  repeat();
  without_signals([this] { resume_within_call(PTRACE_CONT); });
  return attempt(call);
}

Word Tracee::blocked_signals() const {
  Word signals = 0;
  ::ptrace(PTRACE_GETSIGMASK, tid_, sizeof signals, &signals);
  return signals;
}

void Tracee::block_signals(Word signals) const {
  ::ptrace(PTRACE_SETSIGMASK, tid_, sizeof signals, &signals);
}

void Tracee::without_signals(const std::function<void()>& work) const {
  const Word blocked = blocked_signals();
  block_signals(~Word{0});
  work();
  block_signals(blocked);
}

void Tracee::before_entry(const std::function<void()>& work) {
  between_instructions(work);
  answer(0);  // the result of the exec
}

void Tracee::between_instructions(const std::function<void()>& work) {
  const user_regs_struct entry = registers_;
  const long code = ::ptrace(PTRACE_PEEKTEXT, tid_, entry.rip, 0);
  if (::ptrace(PTRACE_POKETEXT, tid_, entry.rip, kCallsInLoop) != 0)
    throw cannot_trace(fmt::format("no access to its code: {}", std::strerror(errno)));
  change_registers().rbp = SYS_getpid;
  without_signals([&] {
    resume_within_call(PTRACE_CONT);
    work();
  });
  ::ptrace(PTRACE_POKETEXT, tid_, entry.rip, code);
  change_registers() = entry;
  answer(static_cast<long>(entry.rax));
}

long Tracee::inject(const Call& call) {
  PLUMB_ASSERT(is_before_call() && this->call().number == SYS_getpid);
  set_call(call);
  resume_within_call(PTRACE_CONT);
  return static_cast<long>(registers_.rbx);
}

void Tracee::read(Word address, void* into, std::size_t size) const {
  const iovec here{into, size};
  const iovec there{std::bit_cast<void*>(address), size};
  check_copied(::process_vm_readv(tid_, &here, 1, &there, 1, 0), size);
}

void Tracee::write(Word address, std::string_view bytes) const {
  address_of_text_ = 0;
  const iovec here{const_cast<char*>(bytes.data()), bytes.size()};
  const iovec there{std::bit_cast<void*>(address), bytes.size()};
  check_copied(::process_vm_writev(tid_, &here, 1, &there, 1, 0), bytes.size());
}

std::string Tracee::read_text(Word address) const {
  if (address != 0 && address == address_of_text_) return text_;
  std::string text;
  for (;;) {
    char piece[256];  // aligned, so that it lies within one page
    const std::size_t size = sizeof piece - (address + text.size()) % sizeof piece;
    read(address + text.size(), piece, size);
    const std::size_t length = ::strnlen(piece, size);
    text.append(piece, length);
    if (length == size) continue;
    address_of_text_ = address;
    return text_ = text;
  }
}

Word Tracee::ignored_by_default() const { return is_of_init ? ~kOfCrash : kIgnoredByDefault; }

bool Tracee::has_signal() const {
  const SignalMasks masks = signal_masks(tid_);
  const Word ignored = masks.ignored | (ignored_by_default() & ~masks.caught);
  return (masks.pending & ~masks.blocked & ~ignored) != 0;
}

bool Tracee::has_handler(int signal) const { return signal_masks(tid_).caught >> (signal - 1) & 1; }

bool Tracee::is_pending(int signal) const { return signal_masks(tid_).pending >> (signal - 1) & 1; }

bool Tracee::is_ignored_or_pending(int signal) const {
  const SignalMasks masks = signal_masks(tid_);
  return (masks.ignored | masks.pending) >> (signal - 1) & 1;
}

bool Tracee::is_fatal(int signal) const {
  const SignalMasks masks = signal_masks(tid_);
  return ~(masks.caught | masks.ignored | ignored_by_default()) >> (signal - 1) & 1;
}

std::string Tracee::path_of(int descriptor) const {
  return fmt::format("/proc/{}/fd/{}", tid_, descriptor);
}

}  // namespace plumbline::supervisor
