#include "sim/linux/threads/family.h"

#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <tuple>

#include "nodes/base/assert.h"

namespace plumbline::supervisor {

std::vector<ThreadId> Family::members_of_group(ThreadId group) const {
  std::vector<ThreadId> found;
  for (const auto& [id, member] : members_) {
    if (member.group == group) found.push_back(id);
  }
  return found;
}

std::vector<ThreadId> Family::children_of(ThreadId process, ThreadId thread) const {
  std::vector<ThreadId> children;
  for (const auto& [id, member] : members_) {
    if (member.parent == process) children.push_back(id);
  }
  std::ranges::sort(children, {}, [&](ThreadId id) {
    const Member& child = at(id);
    return std::tuple(child.parent_thread < thread, child.parent_thread, child.place_in_list);
  });
  return children;
}

void Family::attach(Member& child, ThreadId parent, ThreadId thread) {
  child.parent = parent;
  child.parent_thread = thread;
  child.place_in_list = ++attachments_;
}

void Family::start(ThreadId process, ThreadId parent) {
  PLUMB_ASSERT(!contains(process));
  members_[process] = {.parent = parent, .group = process, .session = process};
}

void Family::fork(ThreadId parent, ThreadId thread, ThreadId child, int exit_signal) {
  PLUMB_ASSERT(!contains(child) && !is_zombie(parent));
  const Member& from = at(parent);
  members_[child] = {.group = from.group,
                     .session = from.session,
                     .exit_signal = exit_signal,
                     .child_action = from.child_action};
  attach(members_.at(child), parent, thread);
}

void Family::execute(ThreadId process) {
  Member& member = members_.at(process);
  member.has_executed = true;
  member.exit_signal = SIGCHLD;
  if (member.child_action == ChildAction::kNoWait) member.child_action = ChildAction::kWaits;
}

void Family::end_thread(ThreadId process, ThreadId thread) {
  for (const ThreadId id : children_of(process, thread)) {
    if (at(id).parent_thread == thread) attach(members_.at(id), process, process);
  }
}

void Family::report_end(ThreadId zombie, std::vector<Notice>& notices) {
  const Member& child = at(zombie);
  const ChildAction action = !contains(child.parent)        ? ChildAction::kIgnores
                             : child.exit_signal == SIGCHLD ? at(child.parent).child_action
                                                            : ChildAction::kWaits;
  if (action != ChildAction::kIgnores && child.exit_signal != 0)
    notices.push_back({child.parent, child.exit_signal, zombie, child.status.value_or(0)});
  if (action != ChildAction::kWaits) members_.erase(zombie);
}

std::vector<Family::Notice> Family::end(ThreadId process, int status) {
  PLUMB_ASSERT(!is_zombie(process));
  ThreadId reaper = at(process).parent;
  while (contains(reaper) && !at(reaper).is_subreaper) reaper = at(reaper).parent;
  if (!contains(reaper)) reaper = kInit;
  std::vector<Notice> notices;
  for (const ThreadId id : children_of(process, process)) {
    Member& orphan = members_.at(id);
    attach(orphan, reaper, reaper);
    orphan.exit_signal = SIGCHLD;
    if (orphan.status) report_end(id, notices);
  }
  members_.at(process).status = status;
  report_end(process, notices);
  return notices;
}

Family::Found Family::wait(ThreadId process, ThreadId thread, const Selector& selector) {
  const auto has = [&](unsigned option) { return (selector.options & option) != 0; };
  Found found;
  for (const ThreadId id : children_of(process, thread)) {
    const Member& child = at(id);
    if ((selector.process != 0 && selector.process != id) ||
        (selector.group != 0 && selector.group != child.group) ||
        (has(__WNOTHREAD) && child.parent_thread != thread) ||
        (!has(__WALL) && has(__WCLONE) == (child.exit_signal == SIGCHLD)))
      continue;
    if (!child.status) {
      found.has_child = true;
    } else if (has(WEXITED)) {
      found = {true, id, *child.status};
      if (!has(WNOWAIT)) members_.erase(id);
      break;
    }
  }
  return found;
}

int Family::set_group(ThreadId caller, ThreadId process, ThreadId group) {
  if (group < 0) return EINVAL;
  if (!contains(process) || (process != caller && at(process).parent != caller)) return ESRCH;
  Member& member = members_.at(process);
  if (member.session != at(caller).session) return EPERM;
  if (process != caller && member.has_executed) return EACCES;
  if (member.session == process) return EPERM;
  if (group != process) {
    const std::vector<ThreadId> others = members_of_group(group);
    if (others.empty() || at(others.front()).session != member.session) return EPERM;
  }
  member.group = group;
  return 0;
}

int Family::start_session(ThreadId process) {
  if (!members_of_group(process).empty()) return EPERM;
  Member& member = members_.at(process);
  member.group = member.session = process;
  return 0;
}

}  // namespace plumbline::supervisor
