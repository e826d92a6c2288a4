#include <sys/prctl.h>
#include <sys/syscall.h>

#include <cerrno>
#include <climits>
#include <optional>

#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

constexpr unsigned kKeep = ~0U;

void change_ids(const Thread& thread, Identity& ids, Identity wanted) {
  const auto choose = [&](unsigned id, unsigned old) {
    if (id == kKeep) return old;
    const bool is_own = id == ids.real || id == ids.effective || id == ids.saved;
    fail_unless(is_own || is_privileged(thread), EPERM);
    return id;
  };
  ids = {choose(wanted.real, ids.real), choose(wanted.effective, ids.effective),
         choose(wanted.saved, ids.saved)};
}

// The calls for groups work like those for users, so `number` is one of the latter.
long answer_about(const Thread& thread, Identity& ids, long number, const Call& call) {
  const auto id = [&](int index) { return static_cast<unsigned>(call.args[index]); };
  const unsigned if_root = is_privileged(thread) ? id(0) : kKeep;
  switch (number) {
    case SYS_getuid: return ids.real;
    case SYS_getresuid:
      thread.store(call.args[0], ids.real);
      thread.store(call.args[1], ids.effective);
      thread.store(call.args[2], ids.saved);
      return 0;
    case SYS_setuid: change_ids(thread, ids, {if_root, id(0), if_root}); return 0;
    case SYS_setresuid: change_ids(thread, ids, {id(0), id(1), id(2)}); return 0;
    case SYS_setreuid:
      change_ids(thread, ids, {id(0), id(1), kKeep});
      if (id(0) != kKeep || (id(1) != kKeep && id(1) != ids.real)) ids.saved = ids.effective;
      return 0;
    default: return ids.effective;
  }
}

std::optional<long> answer_about_user(Thread& thread, const Call& call) {
  constexpr long kPairs[][2] = {{SYS_getuid, SYS_getgid},       {SYS_geteuid, SYS_getegid},
                                {SYS_getresuid, SYS_getresgid}, {SYS_setuid, SYS_setgid},
                                {SYS_setreuid, SYS_setregid},   {SYS_setresuid, SYS_setresgid},
                                {SYS_setfsuid, SYS_setfsgid}};
  ThreadSettings& settings = thread.settings;
  for (const auto& [of_user, of_group] : kPairs) {
    if (call.number == of_user) return answer_about(thread, settings.user, of_user, call);
    if (call.number == of_group) return answer_about(thread, settings.group, of_user, call);
  }
  const int first = call.int_arg(0);
  switch (call.number) {
    case SYS_getgroups:
      fail_unless(first == 0 || first >= std::ssize(settings.groups), EINVAL);
      for (int i = 0; first > 0 && i < std::ssize(settings.groups); ++i)
        thread.store(call.args[1] + i * sizeof(gid_t), settings.groups[i]);
      return settings.groups.size();
    case SYS_setgroups:
      fail_unless(is_privileged(thread), EPERM);
      fail_unless(first >= 0 && first <= NGROUPS_MAX, EINVAL);
      settings.groups.resize(first);
      thread.read(call.args[1], settings.groups.data(), first * sizeof(gid_t));
      return 0;
    // The real capabilities stay, because the thread must open the supervisor's clock and timers.
    case SYS_capset: return 0;
    case SYS_prctl:
      if (first == PR_SET_KEEPCAPS)
        settings.keeps_privileges = call.args[1] != 0 && is_privileged(thread);
      if (first == PR_CAPBSET_DROP || first == PR_SET_SECUREBITS || first == PR_CAP_AMBIENT)
        return 0;
      [[fallthrough]];
    default: return std::nullopt;
  }
}

}  // namespace

bool is_privileged(const Thread& thread) {
  return thread.settings.user.effective == 0 || thread.settings.keeps_privileges;
}

bool handle_user_call(Program& program, Thread& thread, const Call& call) {
  const std::optional<long> answer = answer_about_user(thread, call);
  if (!answer) return false;
  thread.answer(*answer);
  program.scheduler.count_glance();
  return true;
}

}  // namespace plumbline::supervisor
