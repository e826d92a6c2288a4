#pragma once

#include <string_view>

#include "nodes/base/ledger_marks.h"

// The typed reasons of refusals. A server names one where it words a refusal:
//
//   return {507, because(why::kDiskFull, "the disk of the server is full")};
//
// In the simulator, each attempt that then fails with this text has that reason, and a strict run
// can check that it was true (scenarios/run/reasons.h). So rewording a message changes no verdict.
namespace plumbline {

// Equal claims are the same reason, so a system can define further ones.
struct Why {
  std::string_view claim;

  friend auto operator<=>(Why, Why) = default;
};

namespace why {

// The client has no definite answer.
inline constexpr Why kUnreachable{"no connection could be made"};
inline constexpr Why kDisconnected{"the connection has ended"};
inline constexpr Why kCutOff{"the answer was cut off"};
inline constexpr Why kLate{"the time was up"};
inline constexpr Why kUnknownOutcome{"the server did not know the outcome"};

// The answer follows from the request and the data, so only a workload's model can judge it.
inline constexpr Why kByModel{"the request could not succeed"};
inline constexpr Why kDenied{"the caller lacked a right"};
inline constexpr Why kNotFound{"the request named something that is absent"};
inline constexpr Why kOutdated{"the request named a former state"};
inline constexpr Why kMalformed{"the request was malformed"};
inline constexpr Why kCycle{"the request had a cycle"};

// A machine.
inline constexpr Why kDiskFull{"a disk was full"};
inline constexpr Why kNoRoomForBackup{"the server's disk was limited"};
inline constexpr Why kDiskFailed{"the server's disk has failed"};
inline constexpr Why kMemoryFull{"the request has waited for limited memory"};
inline constexpr Why kOtherStore{"the server had another store"};
inline constexpr Why kStopping{"the server was stopping"};

// A limit.
inline constexpr Why kConnectionLimit{"the server had all its connections"};
inline constexpr Why kCallLimit{"the server had all its open calls"};
inline constexpr Why kBackupLimit{"the server was sending other backups"};
inline constexpr Why kQueueFull{"the queue of requests was full"};
inline constexpr Why kBacklog{"too many commands were waiting"};
inline constexpr Why kRate{"the clients exceeded the rate"};
inline constexpr Why kLargeMessage{"the values were long"};
inline constexpr Why kLargeResponse{"the limit on responses was small"};

// A cluster.
inline constexpr Why kNoLeader{"a fault or a change has left the server without a leader"};
inline constexpr Why kNotLeader{"the server did not lead"};
inline constexpr Why kLearner{"the server was a learner"};
inline constexpr Why kMembersChanging{"the members were changing"};
inline constexpr Why kMembersChanged{"the members have changed"};
inline constexpr Why kLaggard{"a member was lagging"};
inline constexpr Why kUnhealthy{"a member was lagging or had a fault"};
inline constexpr Why kNodesMissing{"a node that it needs had a fault"};
inline constexpr Why kNoMajority{"a fault or a change has left a group without its nodes"};
inline constexpr Why kHindered{"a fault or a change has hindered the server"};
inline constexpr Why kStillRunning{"a fault or another change has delayed the change"};
inline constexpr Why kOldProtocol{"a member had the first protocol"};

// The state of a store.
inline constexpr Why kSpaceAlarm{"the alarm NOSPACE was active"};
inline constexpr Why kCorruptAlarm{"the alarm CORRUPT was active"};
inline constexpr Why kHistoryGone{"the history has lost revisions"};
inline constexpr Why kPartitionsChanging{"the partitions were changing"};
inline constexpr Why kNoPartition{"the server knew no partition"};
inline constexpr Why kNoRing{"the server was waiting for its ring"};

}  // namespace why

namespace marks {
namespace simulator {
[[gnu::weak]] void note_reason(Why why, std::string_view text);
[[gnu::weak]] void give_reason(const void* request, Why why);
}  // namespace simulator

// For a client that knows the reason by itself, or by a code. It precedes end_request().
inline void give_reason(const void* request, Why why) {
  if (are_read()) simulator::give_reason(request, why);
}

}  // namespace marks

// Returns `text`, which must reach the client unchanged, as its error or as a part of it.
template <class Text>
Text because(Why why, Text text) {
  if (marks::are_read()) marks::simulator::note_reason(why, text);
  return text;
}

}  // namespace plumbline
