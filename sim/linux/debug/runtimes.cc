#include "sim/linux/debug/runtimes.h"

#include <fmt/format.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstddef>
#include <fstream>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "sim/linux/debug/frames/printed.h"
#include "sim/linux/debug/frames/readable.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/debug/symbols/sites.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {
namespace {

constexpr Nanos kDumpTakesAtMost = 500'000'000;
constexpr Nanos kSafepointBeginsWithin = 50'000'000;
constexpr Word kNowhere = 1;       // a thread that jumps to this address stops with SIGSEGV
constexpr Word kStackInUse = 128;  // below its pointer
constexpr Word kEndOfJavaHeap = Word{32} << 30;  // with compressed pointers

bool is_of_go(const Thread& thread) {
  std::string head(32 << 10, '\0');
  std::ifstream(fmt::format("/proc/{}/exe", thread.tid())).read(head.data(), std::ssize(head));
  return symbols::is_program_in_go(head);
}

// By the stable ABI, an object begins with the count of its references and with its type. A freed
// one begins with a pointer instead, or with 0. The type of a metaclass is its own type.
bool is_instance_of_python(const Thread& thread, Word object) {
  const auto word_at = [&](Word address) -> std::optional<Word> {
    try {
      return thread.load<Word>(address);
    } catch (const BadAddress&) {
      return std::nullopt;
    }
  };
  const auto type_of = [&](Word one) { return word_at(one + sizeof(Word)).value_or(0); };
  const Word count = word_at(object).value_or(0);
  if (count == 0 || word_at(count)) return false;
  const Word type = type_of(object);
  const Word root = type_of(type_of(type));
  return root != 0 && root != type && type_of(root) == root;
}

// The program runs without the simulator, so its messages and its calls of the disk get no answer.
void run_without_simulator(Program& program, ThreadId process, Nanos duration) {
  const Nanos end = program.scheduler.now() + duration;
  try {
    for (std::optional<Nanos> next = program.scheduler.now();
         next && *next < end && program.threads.contains(process); next = program.next_deadline()) {
      const Nanos now = std::max(*next, program.scheduler.now() + 1);
      program.set_clocks(now, now + program.wall_offset);
      program.run_threads();
    }
  } catch (const Stopped& stopped) {
    if (stopped.kind != "exit" && !is_deadlocked(program)) throw;
  }
}

void begin_dump(Program& program) {
  program.dump.emplace();
  program.preempter.follow({}, program.scheduler);  // its holds would cut the dump short
  program.children.begin_step();                    // a hang has used up the time of the last
}

// Runs only this thread, and takes what it writes. Returns whether it has come to kNowhere, and not
// to another system call. The scheduler never picks the thread again.
bool run_alone(Program& program, Thread& thread, bool takes_signals) {
  program.scheduler.set_paused(thread.id, true);
  program.spins.waiting.erase(thread.id);
  program.running_thread = thread.id;
  for (int signal = 0;;) {
    const std::optional<int> stop =
        program.preempter.run(program, thread, std::exchange(signal, 0));
    if (!stop || !WIFSTOPPED(*stop)) return false;
    if (thread.registers().rip == kNowhere) return true;
    if (const Call call = thread.call(); thread.is_before_call() && call.number == SYS_write) {
      std::string bytes(call.args[2], '\0');
      thread.read(call.args[1], bytes.data(), bytes.size());
      *program.dump += bytes;
      thread.answer(std::ssize(bytes));
    } else if (*stop >> 16 == 0 && takes_signals && thread.has_handler(WSTOPSIG(*stop))) {
      signal = WSTOPSIG(*stop);
    } else {
      return false;
    }
  }
}

// Calls the function whose symbol begins with `name`. Returns nothing unless the function does.
std::optional<Word> call_function(Program& program, Thread& thread, std::string_view name,
                                  std::array<Word, 3> arguments = {}) {
  const Word function = address_of_symbol(program, thread, name);
  if (function == 0) return std::nullopt;
  thread.answer(0);
  user_regs_struct& registers = thread.change_registers();
  registers.rip = function;
  registers.rsp = (registers.rsp - kStackInUse) / 16 * 16 - sizeof(Word);
  registers.rdi = arguments[0];
  registers.rsi = arguments[1];
  registers.rdx = arguments[2];
  thread.store(registers.rsp, kNowhere);
  if (!run_alone(program, thread, /*takes_signals=*/false)) return std::nullopt;
  return thread.registers().rax;
}

// Py_FatalError() prints all threads, and needs no lock. It never gets as far as to abort.
void dump_python(Program& program, Thread& thread) {
  const Word message = thread.registers().rsp - kStackInUse - kPageBytes;
  thread.write(message, std::string(1, '\0'));
  call_function(program, thread, "Py_FatalError", {message});
}

// V8 can print a stack only in C++. An interrupt makes generated code call a function of C++.
std::optional<frames::Stack> stack_of_node(Program& program, Thread& thread, bool is_exact) {
  program.dump.emplace();
  const user_regs_struct registers = thread.registers();
  const Word isolate =
      call_function(program, thread, "_ZN2v87Isolate13TryGetCurrentEv").value_or(0);
  if (isolate == 0) return std::nullopt;
  if (!is_exact) {
    call_function(program, thread, "_ZN2v87Isolate16RequestInterruptE", {isolate, kNowhere});
    thread.change_registers() = registers;
    run_alone(program, thread, /*takes_signals=*/false);
  }
  // The call fails in a thread that waits in its event loop, and so has no stack.
  if (!call_function(program, thread, "_ZN2v87Message22PrintCurrentStackTraceEPNS_7IsolateERSo",
                     {isolate, address_of_symbol(program, thread, "_ZSt4cerr")}))
    return std::nullopt;
  std::string as_error = "stack\n";
  for (const auto line : std::views::split(*program.dump, '\n')) {
    if (!line.empty()) as_error += fmt::format(" at {}\n", std::string_view(line));
  }
  const frames::Stacks stacks = frames::read_printed_stacks(as_error);
  if (stacks.empty()) return std::nullopt;
  return frames::Stack{.thread = title_of(thread), .frames = stacks[0].frames, .is_suspect = true};
}

// Java prints once all its threads are at a safepoint, so this thread moves only after the others.
// Returns whether the runtime now waits for it.
bool begin_dump_of_java(Program& program, Thread& thread) {
  const ThreadId id = thread.id;
  program.scheduler.set_paused(id, true);
  signal_process(program, thread.process, SIGQUIT);
  run_without_simulator(program, thread.process, kSafepointBeginsWithin);
  return program.threads.contains(id) && program.dump->empty();
}

// The interpreter takes a fault at address 0 for a null pointer, and enters the runtime on the
// spot. Compiled code crashes instead.
void dump_java(Program& program, Thread& thread, bool is_exact) {
  const bool needs_fault =
      is_exact && place_of(program, thread, thread.registers().rip).module.empty();
  if (!begin_dump_of_java(program, thread)) return;
  if (needs_fault) {
    siginfo_t fault{};
    fault.si_signo = thread.signal = SIGSEGV;
    fault.si_code = SEGV_MAPERR;
    ::ptrace(PTRACE_SETSIGINFO, thread.tid(), 0, &fault);
  }
  program.scheduler.set_paused(thread.id, false);
  run_without_simulator(program, thread.process, kDumpTakesAtMost);
}

// The first stack whose heading has one of these marks.
std::optional<frames::Stack> stack_with(std::string_view dump,
                                        const std::vector<std::string>& marks) {
  for (const std::string& mark : marks) {
    const std::size_t at = dump.find(mark);
    if (at == std::string_view::npos) continue;
    const std::size_t begin = dump.rfind('\n', at) + 1;
    const frames::Stacks stacks =
        frames::read_printed_stacks(dump.substr(begin, dump.find("\n\n", at) - begin));
    if (!stacks.empty()) return stacks.front();
  }
  return std::nullopt;
}

// Many servers in Go take SIGQUIT for themselves. Python has a handler only with its module
// faulthandler.
frames::Stacks dump_on_signal(Program& program, const Thread& first, Runtime runtime) {
  const int signal = runtime == Runtime::kJava ? SIGQUIT : SIGABRT;
  if (runtime == Runtime::kNode || !first.has_handler(signal)) return {};
  const ThreadId process = first.id;
  signal_process(program, process, signal);
  run_without_simulator(program, process, kDumpTakesAtMost);
  frames::Stacks stacks = frames::read_printed_stacks(*program.dump);
  for (frames::Stack& stack : stacks) {
    if (!std::exchange(stack.cause, {}).empty()) stack.state.clear();  // the signal was ours
  }
  return stacks;
}

// `busy` is the thread that computes, or 0.
frames::Stacks dump_by_force(Program& program, ThreadId process, Runtime runtime, ThreadId busy) {
  frames::Stacks stacks;
  if (runtime == Runtime::kJava && program.threads.contains(busy) &&
      program.threads.at(busy).process == process &&
      begin_dump_of_java(program, program.threads.at(busy))) {
    run_alone(program, program.threads.at(busy), /*takes_signals=*/true);
    run_without_simulator(program, process, kDumpTakesAtMost);
  }
  for (auto& [id, thread] : program.threads) {
    if (thread.process != process || thread.has_exited || thread.is_in_vfork) continue;
    program.scheduler.set_paused(id, true);
    if (runtime == Runtime::kPython && program.dump->empty()) dump_python(program, thread);
    if (runtime != Runtime::kNode) continue;
    if (auto stack = stack_of_node(program, thread, id != busy)) stacks.push_back(*stack);
  }
  if (runtime != Runtime::kNode) stacks = frames::read_printed_stacks(*program.dump);
  // They stay out of fingerprints. An endless loop is at another place in each run.
  for (frames::Stack& stack : stacks) stack.blame = frames::Blame::kNone;
  return stacks;
}

}  // namespace

Runtime runtime_of(const Thread& thread) {
  const std::string name = executable_of(thread).filename();
  if (name == "java") return Runtime::kJava;
  if (name == "node" || name == "nodejs") return Runtime::kNode;
  if (name.starts_with("python")) return Runtime::kPython;
  return is_of_go(thread) ? Runtime::kGo : Runtime::kNone;
}

bool is_within_program(Runtime runtime, const std::vector<frames::Frame>& frames) {
  return std::ranges::any_of(frames, [&](const frames::Frame& frame) {
    if (frame.place.starts_with("0x")) return true;  // generated code
    switch (runtime) {
      case Runtime::kJava: return false;
      case Runtime::kNode: return frame.function.starts_with("Builtins_");
      case Runtime::kPython: return frame.function.starts_with("_PyEval_EvalFrame");
      default: return !frames::for_reader(frame).is_of_runtime;
    }
  });
}

bool may_be_data(Runtime runtime, const Thread& thread, Word address) {
  if (runtime == Runtime::kJava) return address < kEndOfJavaHeap;
  return runtime != Runtime::kPython || is_instance_of_python(thread, thread.load<Word>(address));
}

frames::Stacks printed_stacks(Program& program, bool is_busy) {
  const ThreadId last = program.running_thread;
  const bool computes =
      is_busy && program.threads.contains(last) && program.threads.at(last).call().number == -1;
  if (computes) program.scheduler.set_paused(last, true);
  std::vector<std::pair<ThreadId, Runtime>> processes;
  for (const auto& [id, thread] : program.threads) {
    const Runtime runtime = id == thread.process ? runtime_of(thread) : Runtime::kNone;
    if (runtime != Runtime::kNone) processes.emplace_back(id, runtime);
  }
  frames::Stacks all;
  try {
    for (const auto& [process, runtime] : processes) {
      if (!program.threads.contains(process)) continue;
      begin_dump(program);
      frames::Stacks stacks;
      if (!is_busy) stacks = dump_on_signal(program, program.threads.at(process), runtime);
      if (stacks.empty()) stacks = dump_by_force(program, process, runtime, computes ? last : 0);
      all.insert(all.end(), stacks.begin(), stacks.end());
    }
  } catch (const Stopped&) {     // NOLINT(bugprone-empty-catch): the threads' stacks remain
  } catch (const BadAddress&) {  // NOLINT(bugprone-empty-catch): likewise
  }
  return all;
}

std::optional<frames::Stack> printed_stack(Program& program, Thread& thread, bool is_exact) {
  begin_dump(program);
  const ThreadId id = thread.id;
  const Word pthread = thread.registers().fs_base;
  switch (runtime_of(thread)) {
    case Runtime::kNode: return stack_of_node(program, thread, is_exact);
    case Runtime::kJava: dump_java(program, thread, is_exact); break;
    case Runtime::kPython: dump_python(program, thread); break;
    default: break;
  }
  return stack_with(*program.dump, {fmt::format(" nid={:#x} ", id), fmt::format(" nid={} ", id),
                                    fmt::format("hread {:#018x} ", pthread)});
}

}  // namespace plumbline::supervisor
