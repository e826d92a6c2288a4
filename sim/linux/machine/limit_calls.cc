// Limits of resources.
//
// Invariant: all threads of a process have the same limits. The kernel has those that it enforces,
// as far as the user's hard limits allow.

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

void change_limit(Program& program, const Thread& owner, int resource, rlimit limit) {
  fail_unless(limit.rlim_cur <= limit.rlim_max, EINVAL);
  fail_unless(limit.rlim_max <= owner.settings.limits[resource].rlim_max, EPERM);
  if (resource == RLIMIT_CPU && limit.rlim_cur != RLIM_INFINITY)
    throw refused("setrlimit with RLIMIT_CPU", "leave the CPU time unlimited");
  for (auto& [id, thread] : program.threads) {
    if (thread.process == owner.process) thread.settings.limits[resource] = limit;
  }
  if (std::ranges::count(kEnforcedLimits, resource) > 0)
    set_soft_limit(owner.tid(), resource, limit.rlim_cur);
}

// The arguments are those of prlimit.
void exchange_limit(Program& program, const Thread& thread, const Call& call) {
  const ThreadId id = call.int_arg(0) != 0 ? call.int_arg(0) : thread.id;
  const int resource = call.int_arg(1);
  fail_unless(program.threads.contains(id), ESRCH);
  fail_unless(resource >= 0 && resource < RLIMIT_NLIMITS, EINVAL);
  const Thread& owner = program.threads.at(id);
  const rlimit old = owner.settings.limits[resource];
  if (call.args[2] != 0) change_limit(program, owner, resource, thread.load<rlimit>(call.args[2]));
  thread.store(call.args[3], old);
}

}  // namespace

bool handle_limit_call(Program& program, Thread& thread, const Call& call) {
  const auto& args = call.args;
  switch (call.number) {
    case SYS_getrlimit: exchange_limit(program, thread, {0, {0, args[0], 0, args[1]}}); break;
    case SYS_setrlimit: exchange_limit(program, thread, {0, {0, args[0], args[1], 0}}); break;
    case SYS_prlimit64: exchange_limit(program, thread, call); break;
    // The machine has no swap, so all memory is as good as locked.
    case SYS_mlock:
    case SYS_mlock2:
    case SYS_mlockall: break;
    default: return false;
  }
  program.scheduler.count_glance();
  thread.answer(0);
  return true;
}

std::string limits_text(const Thread& thread) {
  constexpr std::pair<const char*, const char*> kNamesAndUnits[RLIMIT_NLIMITS] = {
      {"cpu time", "seconds"},    {"file size", "bytes"},      {"data size", "bytes"},
      {"stack size", "bytes"},    {"core file size", "bytes"}, {"resident set", "bytes"},
      {"processes", "processes"}, {"open files", "files"},     {"locked memory", "bytes"},
      {"address space", "bytes"}, {"file locks", "locks"},     {"pending signals", "signals"},
      {"msgqueue size", "bytes"}, {"nice priority", ""},       {"realtime priority", ""},
      {"realtime timeout", "us"}};
  const auto show = [](rlim_t value) {
    return value == RLIM_INFINITY ? "unlimited" : std::to_string(value);
  };
  std::string text =
      fmt::format("{:25} {:20} {:20} {:10}\n", "Limit", "Soft Limit", "Hard Limit", "Units");
  for (int i = 0; const auto& [name, unit] : kNamesAndUnits) {
    const rlimit limit = thread.settings.limits[i++];
    text += fmt::format("Max {:21} {:20} {:20} {:10}\n", name, show(limit.rlim_cur),
                        show(limit.rlim_max), unit);
  }
  return text;
}

}  // namespace plumbline::supervisor
