#include "sim/linux/threads/breakpoints.h"

#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <array>
#include <bit>
#include <csignal>
#include <utility>

#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {
namespace {

constexpr std::uint8_t kInt3 = 0xcc;

// Returns false if the code is no longer that of the file.
bool set_breakpoint(const Tracee& thread, Word address, Breakpoints::Site& site, bool is_armed) {
  using Bytes = std::array<std::uint8_t, sizeof(Word)>;
  const Word aligned = address / sizeof(Word) * sizeof(Word);
  auto bytes = std::bit_cast<Bytes>(::ptrace(PTRACE_PEEKTEXT, thread.tid(), aligned, 0));
  const auto original = std::bit_cast<Bytes>(site.word);
  // The breakpoint of an armed site has to go, whatever has happened to its neighbours.
  for (std::size_t i = 0; is_armed && i < bytes.size(); ++i) {
    if (bytes[i] != original[i] && bytes[i] != kInt3) return false;
  }
  bytes[address - aligned] = is_armed ? kInt3 : original[address - aligned];
  site.is_armed = is_armed;
  return ::ptrace(PTRACE_POKETEXT, thread.tid(), aligned, std::bit_cast<Word>(bytes)) == 0;
}

}  // namespace

// If a SIGTRAP of the program was pending, the kernel has reported that one in place of ours.
void undo_trap(Program& program, Thread& thread, bool is_of_go) {
  siginfo_t info{};
  ::ptrace(PTRACE_GETSIGINFO, thread.tid(), 0, &info);
  const bool was_pending = info.si_code <= SI_USER;
  SignalAction& action = program.threads.at(thread.process).trap_action;
  if (const auto changed = std::exchange(thread.new_trap_action, {})) action = *changed;
  const bool ignores = action.handler == reinterpret_cast<Word>(SIG_IGN);
  const bool handles = action.handler != 0 && !ignores && (action.flags & SA_RESETHAND) == 0;
  // Go handles all signals, but blocks them only in its runtime, which has no sites.
  const bool is_lost = ignores || (handles && !is_of_go && !thread.has_handler(SIGTRAP));
  if (is_lost) thread.store(thread.scratch, action);
  const auto repair = [&] {
    if (is_lost) thread.inject({SYS_rt_sigaction, {SIGTRAP, thread.scratch, 0, sizeof(Word)}});
    if (was_pending) thread.inject({SYS_tkill, {static_cast<Word>(thread.tid()), SIGTRAP}});
  };
  if (is_lost || was_pending) thread.between_instructions(repair);
  // Programs block these two only with all others, and then leave out SIGILL if they do SIGTRAP.
  constexpr Word kSignsOfAll = Word{1} << (SIGILL - 1) | Word{1} << (SIGSTKFLT - 1);
  if (was_pending || (handles ? is_lost : (thread.blocked_signals() & kSignsOfAll) == kSignsOfAll))
    thread.block_signals(thread.blocked_signals() | Word{1} << (SIGTRAP - 1));
}

Breakpoints::Site* Breakpoints::find(Word address) {
  const auto found = sites_.find(address);
  return found != sites_.end() ? &found->second : nullptr;
}

void Breakpoints::arm(const Tracee& thread, Word address, Site site) {
  if (set_breakpoint(thread, address, site, true)) sites_[address] = site;
}

void Breakpoints::remove(const Tracee& thread, Word address) {
  auto entry = sites_.extract(address);
  if (entry && entry.mapped().is_armed) set_breakpoint(thread, address, entry.mapped(), false);
}

void Breakpoints::rest(const Tracee& thread, Word address) {
  Site* const site = find(address);
  if (site == nullptr || !site->is_armed) return;
  set_breakpoint(thread, address, *site, false);
  resting_.push_back(address);
}

void Breakpoints::arm_resting(const Tracee& thread) {
  for (const Word address : std::exchange(resting_, {})) {
    if (Site* const site = find(address)) set_breakpoint(thread, address, *site, true);
  }
}

std::optional<Word> Breakpoints::take_hit(Program& program, Thread& thread, int status) {
  const Word address = thread.registers().rip - 1;
  const Site* const site = status == W_STOPCODE(SIGTRAP) ? find(address) : nullptr;
  if (site == nullptr || !site->is_armed) return std::nullopt;
  thread.change_registers().rip = address;
  undo_trap(program, thread, is_of_go);
  return address;
}

}  // namespace plumbline::supervisor
