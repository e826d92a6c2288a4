#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "network/etcd/cluster.pb.h"
#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/members/member_options.h"
#include "nodes/etcd/members/member_rules.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Changes the members through the leader, wherever it is, one change at a time.
//
// A new member takes two entries: first its record with the peer URLs, then the configuration. So
// each member of a configuration has an address. A record without a configuration is not listed,
// and the next new member replaces it.
class MemberChanges {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  MemberChanges(World& world, replica::Group& group, Executor& executor, http2::Server& server,
                const MemberOptions& options);

  // Ends before `deadline`, and in any case within some seconds.
  membership::Outcome change(Yield& yield, membership::Change change, Instant deadline);
  // As in etcd, only the leader does this.
  http2::GrpcStatus move_leader(Yield& yield, std::uint64_t to, Instant deadline);

 private:
  // The last message that the leader had sent to each follower when a change was requested.
  using Rounds = std::map<ReplicaId, std::uint64_t>;

  membership::Outcome ask_leader(Yield& yield, membership::Change& change, Instant deadline);
  http2::GrpcStatus answer_member(Yield& yield, http2::ServerCall& call);
  membership::Outcome change_here(Yield& yield, const membership::Change& change, Instant deadline);
  membership::Outcome check(Yield& yield, const membership::Change& change, Instant deadline);
  membership::Outcome carry_out(Yield& yield, const membership::Change& change, Instant deadline);
  replica::Reply store_record(Yield& yield, Method method, ReplicaId id,
                              const membership::Change& change, Instant deadline);
  Rounds send_heartbeats();
  std::vector<MemberState> describe_members(const Rounds& rounds) const;
  ReplicaId unused_number() const;
  bool leads_in(Term term) const { return executor_.leads() && group_.core()->term() == term; }
  Instant limit_for(Instant deadline) const;
  Duration patience() const;

  World& world_;
  replica::Group& group_;
  Executor& executor_;
  const MemberOptions& options_;
  bool is_changing_ = false;
  LogIndex last_record_;  // that this member has proposed, whether or not it was committed
};

}  // namespace plumbline::etcd
