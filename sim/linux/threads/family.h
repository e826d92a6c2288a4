#pragma once

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sim/linux/threads/scheduler.h"

namespace plumbline::supervisor {

// The parents, children, process groups and sessions of one Program, by the ids that programs see.
// It is a pure core that follows the rules of Linux. The kernel's own tree plays no part: there, no
// process of a program has a child, so a copy of a process can take the place of the original.
//
// A process is a member from its start until its parent has waited for it. Between its end and that
// wait it is a *zombie*, which still belongs to its group and its session.
//
// Invariants
//  1. The parent of a member is kInit, 0, or a member that has not ended.
//  2. A process whose parent is no member leaves no zombie.
//  3. All members of a group are in the same session.
class Family {
 public:
  // The parent of orphans. It is a member only in a container, whose server it is.
  static constexpr ThreadId kInit = 1;

  // What a process has chosen for SIGCHLD. The last two leave no zombies.
  enum class ChildAction : std::uint8_t { kWaits, kNoWait, kIgnores };

  struct Member {
    ThreadId parent = kInit;
    ThreadId group = 0;
    ThreadId session = 0;
    int exit_signal = SIGCHLD;  // or 0 for none
    ChildAction child_action = ChildAction::kWaits;
    bool is_subreaper = false;
    bool has_executed = false;
    std::optional<int> status = {};  // of a zombie, as waitpid gives it
    // Linux keeps a list of children for each thread, and a wait takes the first that fits.
    ThreadId parent_thread = kInit;
    std::uint64_t place_in_list = 0;
  };

  // The signal that reports the end of `child`.
  struct Notice {
    ThreadId parent;
    int signal;
    ThreadId child;
    int status;

    bool operator==(const Notice&) const = default;
  };

  // The children that a wait is for. A `process` or `group` of 0 stands for any.
  struct Selector {
    ThreadId process = 0;
    ThreadId group = 0;
    int options = 0;  // those of waitid
  };
  struct Found {
    bool has_child = false;  // otherwise the wait fails with ECHILD
    ThreadId zombie = 0;     // or 0 if the wait would block
    int status = 0;
  };

  bool contains(ThreadId process) const { return members_.contains(process); }
  bool is_zombie(ThreadId process) const { return contains(process) && at(process).status; }
  const Member& at(ThreadId process) const { return members_.at(process); }
  // In the order of their ids, with the zombies.
  std::vector<ThreadId> members_of_group(ThreadId group) const;

  // The first process of a command leads a session of its own.
  void start(ThreadId process, ThreadId parent = kInit);
  void fork(ThreadId parent, ThreadId thread, ThreadId child, int exit_signal);
  // For a process of another Family, with all its relatives.
  void adopt(ThreadId process, const Member& member) {
    members_[process] = member;
    attachments_ = std::max(attachments_, member.place_in_list + 1);
  }
  void execute(ThreadId process);
  // The first thread of the process takes over the children of `thread`.
  void end_thread(ThreadId process, ThreadId thread);
  // Returns the signals to send, in their order.
  std::vector<Notice> end(ThreadId process, int status);
  // Removes the zombie that it finds, unless the options have WNOWAIT.
  Found wait(ThreadId process, ThreadId thread, const Selector& selector);

  void set_child_action(ThreadId id, ChildAction action) { members_.at(id).child_action = action; }
  void set_subreaper(ThreadId id, bool is_on) { members_.at(id).is_subreaper = is_on; }
  // setpgid and setsid. They return 0 or an errno.
  int set_group(ThreadId caller, ThreadId process, ThreadId group);
  int start_session(ThreadId process);

 private:
  // In the order in which a wait by `thread` looks at them.
  std::vector<ThreadId> children_of(ThreadId process, ThreadId thread) const;
  void attach(Member& child, ThreadId parent, ThreadId thread);
  void report_end(ThreadId zombie, std::vector<Notice>& notices);

  std::map<ThreadId, Member> members_;
  std::uint64_t attachments_ = 0;
};

}  // namespace plumbline::supervisor
