#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "network/etcd/cluster.pb.h"
#include "network/http2/status.h"

// Which changes of the members a leader refuses, with the codes and texts of etcd. Without I/O.
namespace plumbline::etcd {

// A member as its leader sees it.
struct MemberState {
  enum class Role : std::uint8_t {
    kVoter,
    kJoining,  // was added as a voter, and votes as soon as it has caught up
    kLearner,
  };
  std::uint64_t id = 0;
  Role role = Role::kVoter;
  bool has_started = false;  // at any time
  bool is_active = false;    // it has answered since the change was requested
  bool has_caught_up = false;
  std::vector<std::string> peer_urls;
};

struct ChangeVerdict {
  http2::GrpcStatus status;
  bool may_improve = false;  // when further members answer, start or catch up
};

// `is_strict`: a change must leave a quorum of members that run.
ChangeVerdict judge_change(const membership::Change& change,
                           const std::vector<MemberState>& members, bool is_strict,
                           std::size_t learners_max = 1);

}  // namespace plumbline::etcd
