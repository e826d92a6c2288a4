#include "scenarios/campaign/crashes/black_box.h"

#include <cxxabi.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <ucontext.h>
#include <unistd.h>
#include <unwind.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <new>
#include <string_view>
#include <tuple>
#include <typeinfo>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/fiber/stack_bottom.h"
#include "sim/simulated_code.h"

// Weak, because a program may use a sanitizer although this library was built without one.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
extern "C" [[gnu::weak]] void __sanitizer_set_death_callback(void (*callback)());

namespace plumbline::scenarios {
namespace {

constexpr std::uintptr_t kNearStackPointer = 64 * 1024;
constexpr suseconds_t kSampleMicroseconds = 150;

struct ThisJob {
  BlackBox* box = nullptr;
  int answer_fd = -1;
  std::function<std::string()> last_words;
  std::uintptr_t caller = 0;  // if set, the stack begins at this return address
  // A signal during one of these steps goes on with the next.
  volatile bool is_unwinding = false;
  volatile bool is_saying_last_words = false;
} this_job;

alignas(16) std::array<char, 1 << 20> handler_stack;

void send_answer(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = ::write(this_job.answer_fd, bytes.data(), bytes.size());
    if (n <= 0) return;
    bytes.remove_prefix(static_cast<std::size_t>(n));
  }
}

void note_cause(BlackBox::Cause cause, int number) {
  BlackBox& box = *this_job.box;
  if (box.cause != BlackBox::Cause::kNone) return;
  box.at_death = box.vitals;
  box.number = number;
  box.cause = cause;
}

// Each address is stored at once, because a damaged stack may crash the unwinder.
void sample_stack() {
  const auto add = [](_Unwind_Context* context, void* data) {
    auto& stack = *static_cast<BlackBox::Stack*>(data);
    int is_interrupted = 0;
    const std::uintptr_t address = _Unwind_GetIPInfo(context, &is_interrupted);
    if (address == 0) return _URC_END_OF_STACK;
    if (is_interrupted != 0 || address == this_job.caller) stack.depth = 0;
    stack.addresses[stack.depth++] = is_interrupted != 0 ? address : address - 1;
    return stack.depth < stack.addresses.size() ? _URC_NO_REASON : _URC_END_OF_STACK;
  };
  BlackBox& box = *this_job.box;
  if (this_job.is_unwinding || box.samples >= box.stacks.size()) return;
  this_job.is_unwinding = true;
  _Unwind_Backtrace(add, &box.stacks[box.samples++]);
  this_job.is_unwinding = false;
}

// Does nothing while stderr is the pipe to the parent.
void save_captured_output(BlackBox& box) {
  const off_t end = ::lseek(STDERR_FILENO, 0, SEEK_CUR);
  const off_t size = std::min(end, static_cast<off_t>(box.output.size()));
  if (size <= 0) return;
  std::ignore =
      ::pread(STDERR_FILENO, box.output.data(), static_cast<std::size_t>(size), end - size);
}

[[noreturn]] void say_last_words() {
  const sim::OutsideScope outside;
  BlackBox& box = *this_job.box;
  box.vitals.on_exit = nullptr;
  if (!this_job.is_saying_last_words) {
    this_job.is_saying_last_words = true;
    ::signal(SIGALRM, SIG_IGN);
    save_captured_output(box);
    rlimit memory{};
    ::getrlimit(RLIMIT_AS, &memory);
    memory.rlim_cur = std::min(memory.rlim_max / 2, memory.rlim_cur) * 2;
    ::setrlimit(RLIMIT_AS, &memory);
    if (this_job.last_words) {
      fiber::call_at_stack_bottom([] { send_answer(this_job.last_words()); });
      box.has_last_words = true;
    }
  }
  ::_exit(1);
}

// Returns the stack pointer. After a call of a bad address, it also steps back into the caller,
// because the unwinder cannot begin outside of all functions.
std::uintptr_t prepare_context([[maybe_unused]] mcontext_t& context,
                               [[maybe_unused]] std::uintptr_t bad_address) {
#if defined(__x86_64__)
  greg_t* const registers = context.gregs;
  if (static_cast<std::uintptr_t>(registers[REG_RIP]) == bad_address) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    registers[REG_RIP] = *reinterpret_cast<greg_t*>(registers[REG_RSP]) - 1;
    registers[REG_RSP] += sizeof(greg_t);
  }
  return static_cast<std::uintptr_t>(registers[REG_RSP]);
#elif defined(__aarch64__)
  if (context.pc == bad_address) context.pc = context.regs[30] - 4;
  return context.sp;
#else
  return UINTPTR_MAX;
#endif
}

void on_fatal_signal(int signal, siginfo_t* info, void* context) {
  BlackBox& box = *this_job.box;
  const bool is_first = box.cause == BlackBox::Cause::kNone;
  note_cause(BlackBox::Cause::kSignal, signal);
  if (is_first && signal == SIGSEGV) {
    const bool has_address = info->si_code == SEGV_MAPERR || info->si_code == SEGV_ACCERR;
    box.address = has_address ? reinterpret_cast<std::uintptr_t>(info->si_addr) : UINTPTR_MAX;
    const std::uintptr_t top =
        prepare_context(static_cast<ucontext_t*>(context)->uc_mcontext, box.address);
    // Above the stack pointer, a bad address may also be the end of an array that has overrun.
    if (box.address < top + 256 && box.address + kNearStackPointer > top) {
      box.cause = BlackBox::Cause::kStackOverflow;
    }
  }
  if (box.samples == 0) sample_stack();
  say_last_words();
}

void on_alarm(int signal, siginfo_t* /*info*/, void* /*context*/) {
  BlackBox& box = *this_job.box;
  note_cause(BlackBox::Cause::kSignal, signal);
  if (box.vitals.beats != box.at_death.beats) say_last_words();
  sample_stack();
  if (box.samples >= box.samples_wanted) say_last_words();
  const itimerval once{.it_interval = {}, .it_value = {0, kSampleMicroseconds}};
  ::setitimer(ITIMER_REAL, &once, nullptr);
}

// The signal moves to the stack of the handlers: that of a fiber may be nearly full.
[[noreturn]] void die_of(BlackBox::Cause cause, int number, void* caller) {
  note_cause(cause, number);
  this_job.caller = reinterpret_cast<std::uintptr_t>(caller);
  std::abort();
}

template <std::size_t kSize>
void copy_text(std::string_view text, std::array<char, kSize>& into) {
  text.copy(into.data(), kSize - 1);
}

[[noreturn]] void on_terminate() {
  BlackBox& box = *this_job.box;
  BlackBox::Cause cause = BlackBox::Cause::kException;
  const std::type_info* const type = abi::__cxa_current_exception_type();
  if (type != nullptr && box.cause == BlackBox::Cause::kNone) {
    copy_text(type->name(), box.exception_type);
    try {
      throw;
    } catch (const std::bad_alloc&) {
      cause = BlackBox::Cause::kOutOfMemory;
    } catch (const std::exception& error) {
      copy_text(error.what(), box.exception_text);
      std::fprintf(stderr, "exception: %s\n", error.what());
    } catch (const std::string& text) {
      copy_text(text, box.exception_text);
    } catch (const char* text) {
      copy_text(text, box.exception_text);
    } catch (...) {
      // Only the type is known.
    }
  }
  die_of(cause, 0, __builtin_return_address(0));
}

void on_exit_call(int status, void* /*unused*/) {
  die_of(BlackBox::Cause::kExit, status, __builtin_return_address(0));
}

void on_direct_exit(int status) {
  die_of(BlackBox::Cause::kExit, status, __builtin_return_address(0));
}

void on_standstill() { die_of(BlackBox::Cause::kStandstill, 0, __builtin_return_address(0)); }

void on_sanitizer_report() { die_of(BlackBox::Cause::kSanitizer, 0, __builtin_return_address(0)); }

// exit() first destroys the objects of its thread, and then calls the newest handler. So a handler
// that is registered here runs while all static objects still exist.
struct ExitTrap {
  ~ExitTrap() { ::on_exit(on_exit_call, nullptr); }
};

void install_handlers() {
  stack_t stack{};
  stack.ss_sp = handler_stack.data();
  stack.ss_size = handler_stack.size();
  ::sigaltstack(&stack, nullptr);
  struct sigaction action{};
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART;
  action.sa_sigaction = on_alarm;
  ::sigaction(SIGALRM, &action, nullptr);
  action.sa_flags |= SA_NODEFER;
  action.sa_sigaction = on_fatal_signal;
  for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS}) {
    ::sigaction(signal, &action, nullptr);
  }
  std::set_terminate(on_terminate);
  thread_local const ExitTrap trap;
  if (runs_under_sanitizer()) __sanitizer_set_death_callback(on_sanitizer_report);
}

}  // namespace

std::shared_ptr<BlackBox> make_black_box() {
  void* const memory =
      ::mmap(nullptr, sizeof(BlackBox), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  PLUMB_ASSERT(memory != MAP_FAILED, "no memory to share with a job");
  // No constructor runs, so that a job that lives touches only the first page.
  auto* const box = static_cast<BlackBox*>(memory);
  if (sim::vitals != nullptr) box->vitals = *sim::vitals;
  box->vitals.hosted = {};
  return {box, [](BlackBox* mapped) { ::munmap(mapped, sizeof(BlackBox)); }};
}

void run_with_black_box(const std::function<std::string()>& job, BlackBox& box, int answer_fd) {
  this_job.box = &box;
  this_job.answer_fd = answer_fd;
  this_job.last_words = {};
  box.vitals.on_exit = on_direct_exit;
  box.vitals.on_standstill = on_standstill;
  sim::vitals = &box.vitals;
  install_handlers();
  fiber::call_at_stack_bottom([&] { send_answer(job()); });
  box.has_answered = true;
  sim::vitals = nullptr;
  ::_exit(0);
}

void set_last_words(std::function<std::string()> words) { this_job.last_words = std::move(words); }

bool runs_under_sanitizer() { return __sanitizer_set_death_callback != nullptr; }

}  // namespace plumbline::scenarios
