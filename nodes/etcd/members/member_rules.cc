// The checks of etcd's --strict-reconfig-check, with its error texts. They protect availability: a
// group that has lost its quorum by a change cannot commit the change that would undo it.

#include "nodes/etcd/members/member_rules.h"

#include <algorithm>

#include "nodes/base/why.h"
#include "nodes/etcd/members/url.h"

namespace plumbline::etcd {
namespace {

using MemberRole = MemberState::Role;
using MemberStates = std::vector<MemberState>;

constexpr int kPeerUrlsMax = 16;

ChangeVerdict refuse_change(const char* why) {
  return {{http2::GrpcCode::kFailedPrecondition, std::string("etcdserver: ") + why}};
}

ChangeVerdict refuse_change_for_now(const char* why) { return {refuse_change(why).status, true}; }

ChangeVerdict refuse_as_unstarted() {
  return refuse_change_for_now("re-configuration failed due to not enough started members");
}

ChangeVerdict refuse_as_unhealthy() {
  return {
      {http2::GrpcCode::kUnavailable, because(why::kUnhealthy, "etcdserver: unhealthy cluster")},
      true};
}

// Members that vote, or will without a further request.
struct VoterCount {
  int all = 0;
  int started = 0;
  int active = 0;
};

VoterCount count_voters(const MemberStates& members, std::uint64_t except, bool with_joining) {
  VoterCount count;
  for (const MemberState& member : members) {
    if (member.id == except || member.role == MemberRole::kLearner) continue;
    if (member.role == MemberRole::kJoining && !with_joining) continue;
    ++count.all;
    count.started += member.has_started ? 1 : 0;
    count.active += member.is_active ? 1 : 0;
  }
  return count;
}

bool has_valid_urls(const membership::Change& change) {
  const auto& urls = change.peer_urls();
  return !urls.empty() && urls.size() <= kPeerUrlsMax &&
         std::all_of(urls.begin(), urls.end(), [](const std::string& text) {
           const std::optional<Url> url = parse_url(text);
           return url && url->address.port != 0;
         });
}

ChangeVerdict judge_urls(const membership::Change& change, const MemberStates& members) {
  const bool is_taken = std::any_of(members.begin(), members.end(), [&](const MemberState& other) {
    return other.id != change.member() && share_an_address(other.peer_urls, change.peer_urls());
  });
  return is_taken ? refuse_change("Peer URLs already exists") : ChangeVerdict();
}

ChangeVerdict judge_addition(const membership::Change& change, const MemberStates& members,
                             bool is_strict, std::size_t learners_max) {
  const bool adds_learner = change.kind() == membership::Change::ADD_LEARNER;
  const VoterCount voters = count_voters(members, 0, true);
  // A single member could otherwise never get a second one.
  const bool has_quorum = voters.all == 1 || 2 * voters.started > voters.all + 1;
  // The started members must be a majority of the larger group, without the help of the new one.
  if (is_strict && !adds_learner && !has_quorum) return refuse_as_unstarted();
  if (is_strict && voters.active < voters.all) return refuse_as_unhealthy();
  if (ChangeVerdict urls = judge_urls(change, members); !urls.status.ok()) return urls;
  const std::size_t learners = members.size() - static_cast<std::size_t>(voters.all);
  return adds_learner && learners >= learners_max
             ? refuse_change("too many learner members in cluster")
             : ChangeVerdict();
}

ChangeVerdict judge_removal(const MemberState& member, const MemberStates& members,
                            bool is_strict) {
  // A member that does not vote is in no quorum. If a voter leaves, a majority of the rest must
  // answer. The last voter stays even if the checks are off.
  if (member.role != MemberRole::kVoter) return {};
  const VoterCount rest = count_voters(members, member.id, true);
  const VoterCount voting = count_voters(members, member.id, false);
  if (voting.all == 0 || (is_strict && 2 * rest.started <= rest.all)) return refuse_as_unstarted();
  return is_strict && 2 * voting.active <= voting.all ? refuse_as_unhealthy() : ChangeVerdict();
}

ChangeVerdict judge_promotion(const MemberState& member, const MemberStates& members,
                              bool is_strict) {
  if (member.role != MemberRole::kLearner) {
    return refuse_change("can only promote a learner member");
  }
  const VoterCount voters = count_voters(members, 0, true);
  if (is_strict && 2 * (voters.started + 1) <= voters.all + 1) return refuse_as_unstarted();
  // A voter that lags may be needed for the quorum, and commits would wait until it has caught up.
  if (member.is_active && member.has_caught_up) return {};
  return refuse_change_for_now(
      because(why::kUnhealthy, "can only promote a learner member which is in sync with leader"));
}

}  // namespace

ChangeVerdict judge_change(const membership::Change& change,
                           const std::vector<MemberState>& members, bool is_strict,
                           std::size_t learners_max) {
  using membership::Change;
  const bool adds = change.kind() == Change::ADD_VOTER || change.kind() == Change::ADD_LEARNER;
  if ((adds || change.kind() == Change::UPDATE) && !has_valid_urls(change)) {
    return {{http2::GrpcCode::kInvalidArgument, "etcdserver: given member URLs are invalid"}};
  }
  if (adds) return judge_addition(change, members, is_strict, learners_max);
  const auto member = std::find_if(members.begin(), members.end(), [&](const MemberState& one) {
    return one.id == change.member();
  });
  if (member == members.end()) {
    return {{http2::GrpcCode::kNotFound, "etcdserver: member not found"}};
  }
  if (change.kind() == Change::REMOVE) return judge_removal(*member, members, is_strict);
  if (change.kind() == Change::PROMOTE) return judge_promotion(*member, members, is_strict);
  return judge_urls(change, members);
}

}  // namespace plumbline::etcd
