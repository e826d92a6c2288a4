#include "sim/linux/debug/stacks.h"

#include <fmt/format.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <utility>

#include "sim/linux/debug/runtimes.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {
namespace {

constexpr std::size_t kExecutablesKept = 16;
constexpr std::size_t kThreadsShownMax = 2'000;

// To read the debug information of a server takes long, so all its starts share it.
symbols::Symbols& symbols_for(const Program& program, const Thread& thread) {
  static std::map<std::string, symbols::Symbols> by_executable;
  const Host* const host = program.host;
  const std::string image = host != nullptr && host->has_image() ? host->layout().image : "";
  const std::string executable = image + executable_of(thread).string();
  if (!by_executable.contains(executable) && by_executable.size() == kExecutablesKept)
    by_executable.clear();
  return by_executable[executable];
}

symbols::Registers in_dwarf_order(const user_regs_struct& r) {
  return {r.rax, r.rdx, r.rcx, r.rbx, r.rsi, r.rdi, r.rbp, r.rsp, r.r8,
          r.r9,  r.r10, r.r11, r.r12, r.r13, r.r14, r.r15, r.rip};
}

// A mutex of glibc has the id of its owner after two integers.
const Thread* owner_of_mutex(const Program& program, const Thread& thread, Word address) {
  try {
    const auto owner = program.threads.find(thread.load<ThreadId>(address + 2 * sizeof(int)));
    return owner == program.threads.end() ? nullptr : &owner->second;
  } catch (const BadAddress&) {
    return nullptr;
  }
}

// Other threads only queue for a mutex of the cycle, and differ from seed to seed.
bool is_in_lock_cycle(const Program& program, const Thread& thread) {
  const Thread* holder = &thread;
  for (std::size_t step = 0; holder != nullptr && step < program.threads.size(); ++step) {
    holder = holder_for(program, *holder);
    if (holder == &thread) return true;
  }
  return false;
}

frames::Blame blame_of_thread(const Program& program, const Thread& thread, bool is_suspect) {
  using enum frames::Blame;
  if (is_suspect) return is_in_lock_cycle(program, thread) ? kInCycle : kLockedOrBusy;
  const std::optional<Event> event = program.scheduler.endless_wait_of(thread.id);
  if (event && event->kind == Event::kFutex) return kBlocked;
  return event && event->kind == Event::kChild ? kNone : kWaits;
}

std::string describe_event(const Thread& thread, const Event& event) {
  if (thread.waits_for_disk) return "the disk";
  if (thread.blocked_on >= 0) return fmt::format("the descriptor {}", thread.blocked_on);
  switch (event.kind) {
    case Event::kNone: return "a signal";
    case Event::kInput: return "input";
    case Event::kFutex: return fmt::format("the futex {:#x}", event.address);
    case Event::kExec:
    case Event::kChild: return "a child process";
    case Event::kAio: return "the disk";
    default: return "a descriptor";
  }
}

void describe_wait(const Program& program, const Thread& thread, frames::Stack& stack) {
  const std::optional<Event> event = program.scheduler.wait_of(thread.id);
  const bool has_deadline = !program.scheduler.endless_wait_of(thread.id);
  const Thread* const owner = holder_for(program, thread);
  stack.is_suspect = !event || event->kind == Event::kSpin || owner != nullptr;
  stack.blame = blame_of_thread(program, thread, stack.is_suspect);
  if (owner != nullptr) {
    stack.state =
        "waits for a mutex that " + (owner == &thread ? "it" : title_of(*owner)) + " holds";
  } else if (stack.is_suspect) {
    stack.state = event ? "spins" : "runs";
  } else if (event->kind == Event::kNone && has_deadline) {
    stack.state = "sleeps";
  } else {
    stack.state =
        "waits for " + describe_event(thread, *event) + (has_deadline ? ", with a timeout" : "");
  }
}

// Only a stopped thread has registers.
void stop_if_running(Thread& thread) {
  user_regs_struct registers{};
  if (::ptrace(PTRACE_GETREGS, thread.tid(), 0, &registers) == 0) return;
  int status = 0;
  if (::ptrace(PTRACE_INTERRUPT, thread.tid(), 0, 0) == 0) ::waitpid(thread.tid(), &status, __WALL);
  thread.load_registers();
}

}  // namespace

std::vector<symbols::Resumption> unwind(Program& program, const Thread& thread,
                                        const user_regs_struct& registers) {
  std::vector<symbols::Resumption> stack;
  program.children.do_aside([&] {
    stack = symbols_for(program, thread).unwind(thread.tid(), in_dwarf_order(registers));
  });
  return stack;
}

std::vector<frames::Frame> frames_of(Program& program, const Thread& thread,
                                     const user_regs_struct& registers) {
  std::vector<frames::Frame> all;
  program.children.do_aside([&] {
    symbols::Symbols& symbols = symbols_for(program, thread);
    all = symbols.frames_of(symbols.unwind(thread.tid(), in_dwarf_order(registers)));
  });
  return all;
}

symbols::Place place_of(Program& program, const Thread& thread) {
  symbols::Place place;
  program.children.do_aside([&] {
    place = symbols_for(program, thread)
                .place_with_caller(thread.tid(), in_dwarf_order(thread.registers()));
  });
  return place;
}

symbols::Place place_of(Program& program, const Thread& thread, Word address) {
  symbols::Place place;
  program.children.do_aside(
      [&] { place = symbols_for(program, thread).place_of(thread.tid(), address); });
  return place;
}

Word address_of_symbol(Program& program, const Thread& thread, std::string_view beginning) {
  Word address = 0;
  program.children.do_aside(
      [&] { address = symbols_for(program, thread).address_of(thread.tid(), beginning); });
  return address;
}

std::filesystem::path executable_of(const Thread& thread) {
  std::error_code ignored;
  return std::filesystem::read_symlink(fmt::format("/proc/{}/exe", thread.tid()), ignored);
}

const Thread* holder_for(const Program& program, const Thread& waiter) {
  const std::optional<Event> event = program.scheduler.wait_of(waiter.id);
  return event && event->kind == Event::kFutex ? owner_of_mutex(program, waiter, event->address)
                                               : nullptr;
}

std::string title_of(const Thread& thread) {
  return fmt::format("thread \"{}\" ({})", name_of_thread(thread.tid()), thread.id);
}

frames::Stacks stacks_of_threads(Program& program) {
  frames::Stacks stacks;
  for (auto& [id, thread] : program.threads) {
    if (thread.has_exited || stacks.size() == kThreadsShownMax) continue;
    stop_if_running(thread);
    stacks.push_back({title_of(thread), "", frames_of(program, thread, thread.registers())});
    describe_wait(program, thread, stacks.back());
  }
  return stacks;
}

bool is_deadlocked(const Program& program) {
  return std::ranges::all_of(program.threads, [&](const auto& one) {
    return one.second.has_exited || program.scheduler.endless_wait_of(one.first).has_value();
  });
}

frames::Stacks stacks_of_program(Program& program, bool has_hung) {
  const frames::Stacks of_threads = stacks_of_threads(program);
  frames::Stacks stacks = printed_stacks(program, has_hung && !is_deadlocked(program));
  stacks.insert(stacks.end(), of_threads.begin(), of_threads.end());
  return stacks;
}

}  // namespace plumbline::supervisor
