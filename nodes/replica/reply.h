#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/ids.h"
#include "nodes/base/unique_function.h"
#include "nodes/machine/answer.h"
#include "nodes/raft/types.h"

namespace plumbline::replica {

// How a request to a group ended.
enum class Ended : std::uint8_t {
  // A command was applied, a read was served, a change was made.
  kDone,
  // The request may have taken effect, may yet, or never will. No caller may turn this into a
  // failure.
  kUnknown,
  // All others are definite: the request has not taken effect and never will.
  kInvalid,        // no replica could execute it; `detail` says why
  kNotLeader,      // ask `leader`
  kNotCommitted,   // another leader's entry took its place in the log
  kOverloaded,     // too many requests, or bytes, wait already
  kNoSpace,        // the disk is full; reads are still served
  kTransferring,   // leadership is being handed over
  kChangePending,  // another change of members is in progress
  kNotReady,       // a new leader has not committed an entry of its term yet
  kNotCaughtUp,    // the replica to promote, or to lead, lags behind
  kMembersDiffer,  // the members are not those that the change was meant for
};

// Why a request ended with kUnknown or kNotLeader.
enum class Cause : std::uint8_t {
  kLeadership,  // there is no leader, or it has changed
  kTime,        // the time was over, under one leader
  kConnection,  // there is a leader, but calls to it fail
};

struct Reply {
  Ended how = Ended::kDone;
  machine::Answer answer = {};  // kDone, of commands and reads
  LogIndex index = {};          // kDone, of commands: the entry
  NodeId leader = {};           // kNotLeader, and after a transfer; zero: not known
  std::string detail = {};      // for a person; may be empty
  Cause cause = Cause::kLeadership;
  bool is_shed = false;  // kOverloaded: the write window has refused it, so a repeat would add load
};

// Called once for each request, before the call that makes the request returns or later. It must
// not suspend.
using Done = UniqueFunction<void(Reply)>;

// A command for the log, and the caller who waits for its end.
struct Proposal {
  Blob command;
  Done done;
};

Ended ended_by(raft::Refusal why);

}  // namespace plumbline::replica
