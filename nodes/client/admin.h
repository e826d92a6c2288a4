#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/wire/messages.pb.h"
#include "nodes/client/channel.h"
#include "nodes/client/kv_client.h"
#include "nodes/world/world.h"

namespace plumbline::client {

struct MemberChange {
  enum class Kind {
    kAddLearner,
    kAddVoter,  // a learner that becomes a voter by itself when it has caught up
    kPromote,
    kRemove,
  };
  Kind kind = Kind::kAddLearner;
  ReplicaId replica;   // to add one, a number that no member has ever had
  NodeId node;         // of the replica that is added
  ReplicaId replaces;  // kAddVoter: this member is removed when the new one becomes a voter
  bool at_once = false;
  std::string address = {};  // where other nodes reach `node`; the log keeps it
};

// All changes take effect in one step, or none does.
struct MemberChanges {
  std::vector<MemberChange> changes;
  // When set, the changes are made only while the members are those of this index (Status:
  // members.index).
  LogIndex if_configuration = {};
  // Otherwise the leader refuses changes after which the members that answer would be no quorum.
  bool force = false;
};

struct AdminOutcome {
  Fate fate = Fate::kUnknown;
  // From the last answer. It names the reason of a failure: CHANGE_PENDING, INVALID,
  // NOT_CAUGHT_UP...
  wire::ClientReply::Result result = wire::ClientReply::UNSPECIFIED;
  std::string detail;
  NodeId server;  // the one that answered; zero when none did
};

// A client for operators: the state of a store's nodes, and changes of its members. It handles one
// request at a time, and each ends by its deadline. Every call suspends.
class Admin {
 public:
  Admin(World& world, Options options);

  // The status of one server; none when it does not answer in time.
  std::optional<wire::Status> status(Yield& yield, const Server& server, Instant deadline);
  // The same; an error's detail is the reason why the server gave no status.
  Result<wire::Status> ask_status(Yield& yield, const Server& server, Instant deadline);
  // Finds the leader. After a refusal that is only temporary, tries again until the deadline. A
  // request that may have taken effect is never sent again: after kUnknown, status() shows the
  // members.
  AdminOutcome change_members(Yield& yield, const MemberChanges& changes, Instant deadline);
  // To the voter `to`. Zero: to the voter that has most of the log.
  AdminOutcome transfer_leadership(Yield& yield, ReplicaId to, Instant deadline);

 private:
  wire::ClientRequest request();
  AdminOutcome ask_leader(Yield& yield, wire::ClientRequest request, Instant deadline);

  World& world_;
  Options options_;
  std::size_t current_ = 0;
  std::uint64_t next_request_ = 1;
  LeaderRoute route_;
};

}  // namespace plumbline::client
