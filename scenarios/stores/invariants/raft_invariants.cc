#include "scenarios/stores/invariants/raft_invariants.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/hosted_groups.h"
#include "nodes/replica/stamp_codec.h"

namespace plumbline::scenarios {
namespace {

// One of so many promises is checked against the durable image of the disk.
constexpr std::uint64_t kPromisesPerImage = 64;

}  // namespace

LoggedEntry logged(const raft::Entry& entry) {
  return {entry.term, hash_bytes(entry.payload.view()) + static_cast<std::uint64_t>(entry.kind)};
}

RaftInvariants::RaftInvariants(sim::Simulation& simulation, const std::vector<NodeId>& nodes,
                               GroupId group, Damages damages)
    : simulation_(simulation), group_(group), damages_(std::move(damages)) {
  for (const NodeId node : nodes) {
    Mirror mirror;
    mirror.node = node;
    mirrors_.push_back(std::move(mirror));
  }
}

RaftInvariants RaftInvariants::for_hosted(GroupId group) const {
  RaftInvariants hosted(simulation_, {}, group, damages_);
  hosted.is_hosted_ = true;
  hosted.is_left_out_ = is_left_out_;
  hosted.hosted_probe_counts_ = hosted_probe_counts_;
  for (const Mirror& mirror : mirrors_) {
    hosted.mirrors_.push_back(
        {.node = mirror.node, .damages_at_start = mirror.damages_at_start, .life = mirror.life});
  }
  return hosted;
}

Mirror* RaftInvariants::find(NodeId node) {
  for (Mirror& mirror : mirrors_) {
    if (mirror.node == node) return &mirror;
  }
  return nullptr;
}

Mirror* RaftInvariants::find(ReplicaId replica) {
  for (Mirror& mirror : mirrors_) {
    if (mirror.replica == replica) return &mirror;
  }
  return nullptr;
}

// On the disk of another store it is no replica of this group.
const replica::Group* RaftInvariants::member(NodeId node) const {
  if (!simulation_.has_own_disk(node) || (is_left_out_ && is_left_out_(node))) return nullptr;
  const auto* const replica = replica::replica_in(simulation_.node(node));
  if (replica == nullptr) return nullptr;
  return is_hosted_ ? replica->hosted()->running_or_ending(group_) : replica->group(group_);
}

// Since the life began that the mirror tells of, for its start has read what there was before.
Harm RaftInvariants::harm_to(const Mirror& mirror) const {
  switch (damages_(mirror.node) - mirror.damages_before) {
    case 0: return Harm::kNone;
    case 1: return Harm::kOnce;
    default: return Harm::kOften;
  }
}

// Only the first violation counts: what follows from it says nothing new.
void RaftInvariants::fail(const char* property, std::string sentence) {
  if (violation_) return;
  violation_ = Violation{.property = property,
                         .sentence = std::move(sentence),
                         .at = simulation_.now(),
                         .event = simulation_.events()};
  simulation_.abort_run(std::string("violation of ") + property);
}

std::optional<replica::GroupMessage> RaftInvariants::decode(std::string_view kind,
                                                            BytesView payload) {
  using enum raft::MessageKind;
  const auto is = [kind](raft::MessageKind one) { return kind == replica::name_of(one); };
  if (!is(kAppendReply) && !is(kVoteReply) && !is(kVote) && !is(kTimeoutNow)) return std::nullopt;
  return replica::decode_message(replica::without_stamp(payload));
}

void RaftInvariants::message_sent(NodeId from, raft::Message message) {
  if (!simulation_.has_own_disk(from) || message.reject) return;
  using enum raft::MessageKind;
  switch (message.kind) {
    case kTimeoutNow: successors_.emplace(message.term, message.to); return;
    case kVote: return observe_vote_request(message);
    case kVoteReply: observe_vote(message); break;
    default: break;
  }
  promises_.push_back(std::move(message));
}

void RaftInvariants::after_event(NodeId node) {
  Mirror* const mirror = find(node);
  if (mirror == nullptr || violation_) return;
  const replica::Group* const member = this->member(node);
  const std::vector<raft::Message> promises = std::exchange(promises_, {});
  if (mirror->life != simulation_.incarnation(node)) {
    mirror->life = simulation_.incarnation(node);
    mirror->damages_at_start = damages_(node);
  }
  if (member == nullptr || member->core() == nullptr) return;
  const raft::Raft& core = *member->core();
  const bool starts = mirror->incarnation != mirror->life || mirror->replica != core.self();
  if (starts) observe_start(*mirror, *member);
  if (is_hosted_) {
    const std::uint64_t changes = static_cast<const replica::HostedGroup*>(member)->changes();
    if (std::exchange(mirror->changes, changes) == changes && !starts) return;
  }
  if (const auto broken = raft::check(core)) return fail(broken->invariant, broken->detail);
  if (mirror->before) {
    const auto broken = raft::check_step(*mirror->before, core);
    if (broken) return fail(broken->invariant, broken->detail);
  }
  observe_log(*mirror, core);
  if (mirror->durable != core.durable_index()) {
    mirror->durable_before = std::min(mirror->durable, core.durable_index());
    mirror->durable = core.durable_index();
  }
  if (mirror->durable >= mirror->lost_up_to && !core.hard_state().doubt) mirror->lost_up_to = {};
  if (!core.hard_state().doubt) mirror->known_lost.clear();
  if (!core.volatile_state().durability.of_hard_state()) mirror->promised = core.hard_state();
  observe_leadership(*mirror, core);
  observe_commit(*mirror, core);
  observe_progress(*mirror, core);
  observe_matches(*mirror, core);
  observe_snapshot(*mirror, core);
  observe_applied(*mirror, *member);
  check_disk_at_rare_moment(*mirror, core);
  for (const raft::Message& message : promises) {
    check_promise(*mirror, core, message);
    if (++promises_seen_ % kPromisesPerImage == 0) check_durable_tail(*mirror);
  }
  check_quorum_at_rare_moment(*mirror, core);
  mirror->before.emplace(core);
}

void RaftInvariants::at_end() {
  for (Mirror& mirror : mirrors_) {
    const replica::Group* const member = this->member(mirror.node);
    if (member == nullptr || member->core() == nullptr || violation_) continue;
    if (mirror.incarnation != simulation_.incarnation(mirror.node)) continue;
    compare_log_from(mirror, *member->core(), member->core()->base().index.next());
    check_durable_image(mirror);
  }
}

}  // namespace plumbline::scenarios
