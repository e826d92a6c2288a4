// A group gets its identity from the first committed kNoop entry that has one. Its first leader
// appends that entry before any command. So a member that knows no identity has no command that was
// acknowledged, with two exceptions: a group that release 0.1.0 has made, and a disk that has
// lost the record. Both learn the identity from other members.

#include "nodes/replica/kinship.h"

#include <algorithm>
#include <variant>

namespace plumbline::replica {
namespace {

constexpr std::uint64_t kDrawnBits = 0xffff'ffff;

bool is_sent_by_leaders(raft::MessageKind kind) {
  return kind == raft::MessageKind::kAppend || kind == raft::MessageKind::kSnapshot ||
         kind == raft::MessageKind::kTimeoutNow;
}

// A leader that the receiver has to follow.
bool is_from_leader(const raft::Raft& receiver, const PeerMessage& got) {
  Term term;
  if (const auto* const message = std::get_if<raft::Message>(&got.message)) {
    if (!is_sent_by_leaders(message->kind)) return false;
    term = message->term;
  } else if (const auto* const chunk = std::get_if<SnapshotChunk>(&got.message)) {
    term = chunk->term;
  }
  return term > receiver.term() ||
         (term && term == receiver.term() && receiver.leading() == nullptr);
}

}  // namespace

raft::GroupIdentity provisional_identity(std::uint64_t hash_of_backup) {
  return raft::GroupIdentity(std::max(hash_of_backup & ~kDrawnBits, kDrawnBits + 1));
}

raft::GroupIdentity final_identity(raft::GroupIdentity provisional, std::uint64_t random) {
  return raft::GroupIdentity(provisional.value | std::max<std::uint64_t>(random & kDrawnBits, 1));
}

bool is_final(raft::GroupIdentity identity) { return (identity.value & kDrawnBits) != 0; }

Kinship judge(const raft::Raft& receiver, raft::GroupIdentity own, const PeerMessage& message) {
  raft::GroupIdentity senders = message.identity;
  // Between members from the same backup, a provisional identity counts as an unknown one.
  if ((own.value & ~kDrawnBits) == (senders.value & ~kDrawnBits)) {
    if (!is_final(own)) own = {};
    if (!is_final(senders)) senders = {};
  }
  if (own && senders) return own == senders ? Kinship::kSame : Kinship::kOther;
  if (own) return is_from_leader(receiver, message) ? Kinship::kUnproven : Kinship::kSame;
  if (!senders) return Kinship::kSame;
  // A random number that both have: the sender knows that the receiver's entry is committed.
  const raft::GroupIdentity in_log = receiver.identity_in_log();
  if (senders == in_log || is_from_leader(receiver, message)) return Kinship::kTeaches;
  // The entry may be among those that were removed from the log of this leader.
  const bool may_be_removed = !in_log && receiver.base().index;
  return may_be_removed && receiver.leading() != nullptr ? Kinship::kTeaches : Kinship::kSame;
}

bool is_request(const PeerMessage& message) {
  if (std::holds_alternative<SnapshotChunk>(message.message)) return true;
  const auto* const raft_message = std::get_if<raft::Message>(&message.message);
  if (raft_message == nullptr) return false;
  switch (raft_message->kind) {
    case raft::MessageKind::kPreVote:
    case raft::MessageKind::kVote:
    case raft::MessageKind::kAppend:
    case raft::MessageKind::kSnapshot:
    case raft::MessageKind::kTimeoutNow:
    case raft::MessageKind::kRead: return true;
    case raft::MessageKind::kPreVoteReply:
    case raft::MessageKind::kVoteReply:
    case raft::MessageKind::kAppendReply:
    case raft::MessageKind::kReadReply: return false;
  }
  return false;
}

}  // namespace plumbline::replica
