#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "nodes/base/ids.h"

namespace plumbline {

enum class AdviceAction : std::uint8_t {
  kWait,
  kStart,
  kRestart,
  kStop,
  kRemove,
  kPutBack,     // the directory that the node had before
  kStartEmpty,  // and keep the present directory
  kJoinAgain,   // the same, but through the server `subject`
  kStopFormer,  // members, or leave the flag `subject` out
  kDropFlag,
  kRepeatRestore,
  kRestoreAll,
  kRestoreRecord,  // of a ring, from `node` to the discovery
  kUseEmptyDiscovery,
  kNameAddresses,
  kInit,
  kRepeatInit,
  kUndoInit,       // of a cluster that has never served
  kReachPeers,     // for an empty node whose peers answer, but do not take it in
  kStartListed,    // nodes, for which a new cluster waits
  kMeetOrConfirm,  // for an empty node that waits to create its cluster
  kStopCreating,   // for the only member, before its cluster grows
  kRepeatRecovery,
  kExpectCluster,  // for an empty node that finds several
  kChooseCluster,  // for `status`, which was given the servers of several
  kConfirm,
  kReplace,
  kRepairFiles,
  kRemoveIdentityFile,
  kMoveFileOut,
  kRecover,
  kRecoverAside,
  kRefill,
  kPromote,  // the replica of partition `subject` on `node`
  kReset,    // partition `subject`
};

// What an operator should do. Logs and `plumbctl status` make their sentences from this value, and
// the simulator's operator carries it out. Only the actions that accepts_loss() give up data.
struct Advice {
  using Action = AdviceAction;

  bool accepts_loss() const { return action >= Action::kRecover; }
  friend bool operator==(const Advice&, const Advice&) = default;

  Action action = Action::kWait;
  NodeId node = {};
  std::string subject = {};  // as a command line has it
};

// An order that follows a problem. "It" is the node that has the problem.
std::string sentence_of(const Advice& advice);

using TakeAdvice = std::function<void(const Advice&)>;

// Returns the line for a log, and passes the advice to `take` unless that is absent.
std::string advise(const TakeAdvice& take, const std::string& problem, const Advice& advice);

}  // namespace plumbline
