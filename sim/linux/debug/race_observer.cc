#include "sim/linux/debug/race_observer.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/ptrace.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <map>
#include <ranges>
#include <string_view>
#include <tuple>
#include <utility>

#include "sim/linux/debug/memory_map.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/debug/symbols/source_lines.h"
#include "sim/linux/inputs/whole_file.h"
#include "sim/linux/protocol/masked_stacks.h"
#include "sim/linux/protocol/note_encoding.h"
#include "sim/linux/threads/operands.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {
namespace {

constexpr int kStepsAhead = 6'000;
constexpr int kStepsAheadOfPython = 40'000;  // which spends many on the wait for its lock
constexpr int kStacksTakenMax = 1'000;
constexpr Word kAccessBytesMax = 16;
constexpr Word kTopOfStack = 1'024;
constexpr std::size_t kWatchesMax = 3;
// In accesses. A lock or an allocator comes first, but the program's own data explains more.
constexpr std::size_t kLeadOfOwnCode = 300;
// The thread changes much memory that no other thread knows, so only its first changes count.
constexpr std::size_t kOwnChangesWithin = 500;
constexpr int kStatusRegister = 6;
constexpr int kControlRegister = 7;
constexpr Word kControlOfRegister0 = 0xf'0003;

Word debug_register(const Thread& thread, std::size_t number) {
  return ::ptrace(PTRACE_PEEKUSER, thread.tid(), offsetof(user, u_debugreg) + number * 8, 0);
}

void set_debug_register(const Thread& thread, std::size_t number, Word value) {
  ::ptrace(PTRACE_POKEUSER, thread.tid(), offsetof(user, u_debugreg) + number * 8, value);
}

void stop_observing(Thread& thread) {
  if (std::exchange(thread.observer, nullptr) == nullptr) return;
  set_debug_register(thread, kControlRegister,
                     debug_register(thread, kControlRegister) & kControlOfRegister0);
}

// Empty if the thread has no such memory.
std::string bytes_at(const Thread& thread, Word address, std::size_t size) {
  std::string bytes(size, '\0');
  try {
    thread.read(address, bytes.data(), size);
  } catch (const BadAddress&) {
    bytes.clear();
  }
  return bytes;
}

}  // namespace

RaceObserver::RaceObserver(const std::string& file) {
  if (file.empty()) return;
  const std::string bytes = inputs::bytes_of_file(file);
  std::string_view rest = bytes;
  question_ = take_field<RaceQuestion>(rest);
  file_ = Descriptor(
      ::open((file + kRaceAnswerSuffix).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, S_IRWXU));
}

void RaceObserver::save() const {
  std::string bytes;
  append_field(bytes, answer_);
  std::ignore = ::pwrite(file_.get(), bytes.data(), bytes.size(), 0);
}

void RaceObserver::begin_turn(Program& program, Thread& thread) {
  if (!has_begun_ || program.dump || !program.threads.contains(question_->thread))
    return stop_observing(thread);
  thread.observer = this;
  program_ = &program;
  thread_ = &thread;
  if (thread.id != question_->thread || !std::exchange(is_waiting_, false)) return;
  answer_.has_gone_on = true;
  save();
  for (const auto& [id, other] : program.threads) {
    if (holder_for(program, other) == &thread && note(RaceEvent::kBlocked, other)) break;
  }
}

void RaceObserver::note_preemption(Program& program, Thread& thread, std::uint32_t id) {
  if (!question_ || has_begun_ || id != question_->preemption || thread.id != question_->thread)
    return;
  has_begun_ = true;
  begin_turn(program, thread);
  runtime_ = runtime_of(thread);
  task_ = task_of(thread);
  answer_.has_own_stacks = runtime_ != Runtime::kNone && runtime_ != Runtime::kGo;
  answer_.has_global_lock = runtime_ == Runtime::kPython;
  if (question_->kind >= RaceQuestion::kEvents) {
    is_waiting_ = true;
    stacks_left_ = kStacksTakenMax;
    note(RaceEvent::kPreempted, thread);
    return choose_watches();
  }
  steps_left_ = answer_.has_global_lock ? kStepsAheadOfPython : kStepsAhead;
  if (question_->kind == RaceQuestion::kAccesses) return;
  program.preempter.follow({}, program.scheduler);
  while (steps_left_ > 0 && program.preempter.run(program, thread, 0) && thread.is_before_call())
    thread.answer(0);
  save();
  throw Stopped{"stacks", ""};
}

// Go moves goroutines between threads, and has the present one in a variable of each thread.
Word RaceObserver::task_of(const Thread& thread) const {
  if (runtime_ != Runtime::kGo || thread.process != program_->threads.at(question_->thread).process)
    return thread.id;
  return ::ptrace(PTRACE_PEEKDATA, thread.tid(), thread.registers().fs_base - sizeof(Word), 0);
}

// `memory` has each byte as the thread would find it if no other thread ran.
void RaceObserver::choose_watches() {
  std::map<Word, char> memory;
  std::multimap<std::size_t, Watch> ranked;
  for (std::size_t number = 0; number < question_->accesses.size(); ++number) {
    const RaceAccess& access = question_->accesses[number];
    const std::string now = bytes_at(*thread_, access.address, access.after.size());
    std::optional<Watch> watch;
    for (std::size_t i = now.size(); i-- > 0;) {
      char& expected = memory.try_emplace(access.address + i, now[i]).first->second;
      if (access.before[i] != std::exchange(expected, access.after[i])) {
        watch = {access.address + i, RaceEvent::kWrites};
      } else if (access.before[i] != access.after[i] && !access.is_on_stack &&
                 number < kOwnChangesWithin && (!watch || watch->kind == RaceEvent::kUses)) {
        watch = {access.address + i, RaceEvent::kUses};
      }
    }
    // Python reads a variable before it changes it, but not the fields of a new object.
    if (!watch || !access.may_be_data || (answer_.has_global_lock && access.before != access.after))
      continue;
    const symbols::Place data = place_of(*program_, *thread_, watch->address);
    // Threads share the loader's variables whenever they call a function for the first time.
    if (data.module.starts_with("ld-")) continue;
    if (answer_.has_own_stacks && !data.module.empty() && !data.module.contains(" (deleted)"))
      continue;
    watch->memory = data.function.empty() ? fmt::format("{:#x}", access.address)
                                          : symbols::short_name(data.function);
    watch->byte = bytes_at(*thread_, watch->address, 1);
    user_regs_struct there = thread_->registers();
    there.rip = access.instruction;
    std::vector<frames::Frame> frames = frames_of(*program_, *thread_, there);
    std::erase_if(frames, [top = frames[0].place](const auto& one) { return one.place != top; });
    const bool is_own = answer_.has_global_lock || is_within_program(runtime_, frames);
    ranked.emplace(number + (is_own ? 0 : kLeadOfOwnCode), *watch);
  }
  for (const auto& [rank, watch] : ranked) {
    const auto count = [&](auto member) {
      return std::ranges::count(watches_, watch.*member, member);
    };
    // Each kind leaves a register for the other.
    if (watches_.size() < kWatchesMax && count(&Watch::address) == 0 &&
        (watch.kind == RaceEvent::kWrites || std::cmp_less(count(&Watch::kind) + 1, kWatchesMax)))
      watches_.push_back(watch);
  }
}

// Another process may have shared memory at another address. Returns 0 if it lacks that memory.
Word RaceObserver::address_for_thread(Word address) const {
  const Thread& preempted = program_->threads.at(question_->thread);
  if (preempted.process == thread_->process) return address;
  for (const Mapping& one : read_mappings(preempted.tid())) {
    if (address < one.start || address >= one.end || !one.has_right('s')) continue;
    const Word offset = address - one.start + one.offset;
    for (const Mapping& other : read_mappings(thread_->tid())) {
      if (other.device == one.device && other.inode == one.inode &&
          offset - other.offset < other.end - other.start)
        return other.start + offset - other.offset;
    }
  }
  return 0;
}

int RaceObserver::before_run(const Tracee& thread, int request) {
  if (&thread != thread_) return request;  // out of its turn, it only makes a call for a model
  const bool is_preempted = thread_->id == question_->thread;
  is_own_step_ = is_preempted && steps_left_ > 0 && request == PTRACE_CONT;
  if (is_own_step_ || (is_preempted && steps_left_ > 0 && request == PTRACE_SINGLESTEP))
    begin_access();
  // For each register: whether it is on, and whether reads count too. Each watches one byte.
  Word control = debug_register(*thread_, kControlRegister) & kControlOfRegister0;
  for (std::size_t number = 1; number <= watches_.size(); ++number) {
    const Watch& watch = watches_[number - 1];
    const bool may_go_on = is_preempted || runtime_ == Runtime::kGo;
    const bool is_due = !watch.is_over && (may_go_on || !watch.has_other) && stacks_left_ > 0;
    const Word address = is_due ? address_for_thread(watch.address) : 0;
    if (address == 0) continue;
    set_debug_register(*thread_, number, address);
    const Word accesses = may_go_on || watch.kind == RaceEvent::kUses ? 3 : 1;
    control |= Word{1} << 2 * number | accesses << (16 + 4 * number);
  }
  set_debug_register(*thread_, kControlRegister, control);
  is_requested_step_ = request == PTRACE_SINGLESTEP;
  return is_own_step_ ? PTRACE_SINGLESTEP : request;
}

void RaceObserver::begin_access() {
  --steps_left_;
  const user_regs_struct& registers = thread_->registers();
  Code code{};
  std::ranges::copy(bytes_at(*thread_, registers.rip, code.size()), code.begin());
  const std::optional<Operands> operands = operands_of(code, registers);
  if (!operands || thread_->is_within_call()) return;
  const auto add = [&](const MemoryRange& range, bool is_operand) {
    std::string before = bytes_at(*thread_, range.address, std::min(range.size, kAccessBytesMax));
    if (before.empty()) return;
    answer_.accesses.push_back(
        {.instruction = registers.rip,
         .address = range.address,
         .before = std::move(before),
         .is_on_stack = range.address - (registers.rsp - kTopOfStack) < 2 * kTopOfStack,
         .may_be_data = is_operand && may_be_data(runtime_, *thread_, range.address)});
    is_in_access_ = true;
  };
  add(operands->stack, /*is_operand=*/false);
  if (!operands->data.empty()) add(operands->data.back(), /*is_operand=*/true);
}

bool RaceObserver::hides_stop(const Tracee& thread, int status) {
  if (&thread != thread_) return false;
  for (RaceAccess& access : answer_.accesses | std::views::reverse) {
    if (!is_in_access_ || !access.after.empty()) break;
    access.after = bytes_at(*thread_, access.address, access.before.size());
  }
  is_in_access_ = false;
  siginfo_t info{};
  if (status >> 8 == SIGTRAP) ::ptrace(PTRACE_GETSIGINFO, thread_->tid(), 0, &info);
  const bool is_trap = info.si_code > 0 && info.si_code < SIGTRAP;  // of a step or a debug register
  const Word hits = is_trap ? debug_register(*thread_, kStatusRegister) % 16 : 0;
  if (hits > 1) set_debug_register(*thread_, kStatusRegister, 0);
  for (std::size_t i = 0; i < watches_.size(); ++i) {
    if (hits & 2 << i) note_hit(i);
  }
  // Half of the stacks are kept for the watchpoints.
  if (is_waiting_ && stacks_left_ > kStacksTakenMax / 2 && thread_->is_before_call())
    note(RaceEvent::kCalls, *thread_);
  const bool is_hidden =
      is_trap && hits % 2 == 0 && !is_requested_step_ && (is_own_step_ || hits > 1);
  if (is_own_step_ && (!is_hidden || steps_left_ == 0)) save();
  return is_hidden;
}

void RaceObserver::note_hit(std::size_t index) {
  Watch& watch = watches_[index];
  const std::string byte = bytes_at(*thread_, address_for_thread(watch.address), 1);
  const bool has_changed = std::exchange(watch.byte, byte) != byte;
  if (task_of(*thread_) == task_) {
    watch.is_over = watch.has_other || !answer_.has_global_lock;
    if (watch.has_other) note(RaceEvent::kGoesOn, *thread_, index);
  } else if (!watch.has_other && (has_changed || watch.kind == RaceEvent::kUses)) {
    watch.has_other = note(has_changed ? RaceEvent::kWrites : RaceEvent::kUses, *thread_, index);
  }
}

// Returns false for a thread that does only the work of a library or a runtime.
bool RaceObserver::note(RaceEvent::Kind kind, const Thread& thread, std::size_t watch) {
  if (stacks_left_ == 0) return false;
  --stacks_left_;
  const bool is_hit = kind >= RaceEvent::kWrites && kind <= RaceEvent::kGoesOn;
  user_regs_struct registers = thread.registers();
  if (is_hit) --registers.rip;  // a watchpoint stops the thread after the instruction
  frames::Stack stack{title_of(thread), "", frames_of(*program_, thread, registers)};
  const bool is_preempted = task_of(thread) == task_;
  if (!is_preempted && !is_within_program(runtime_of(thread), stack.frames)) return false;
  if (runtime_ == Runtime::kGo) stack.thread = "goroutine on " + stack.thread;
  if (kind == RaceEvent::kCalls)
    std::erase_if(answer_.events, [&](const RaceEvent& one) { return one.kind == kind; });
  answer_.events.push_back({kind, ++moments_, thread.id, is_preempted, static_cast<int>(watch),
                            is_hit ? watches_[watch].memory : "",
                            masked_stacks({std::move(stack)}).front()});
  if (moments_ == question_->moment) throw Stopped{"stacks", ""};
  save();
  return true;
}

void RaceObserver::note_stop_of_run(Program& program) {
  if (!has_begun_ || program.dump || moments_ == 0 || moments_ != question_->moment) return;
  for (auto& [id, thread] : program.threads) stop_observing(thread);
  const auto thread = program.threads.find(question_->thread_of_stack);
  if (thread == program.threads.end()) return;
  answer_.stack = printed_stack(program, thread->second, question_->kind == RaceQuestion::kStack);
  if (answer_.stack) answer_.stack = masked_stacks({*answer_.stack}).front();
  save();
}

}  // namespace plumbline::supervisor
