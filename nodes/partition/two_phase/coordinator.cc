// Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, "Transaction Management in
// the R* Distributed Database Management System", TODS 1986). Unlike there, the coordinator has no
// log. The decision is an entry in a participant's Raft group, so it outlives the coordinator.
//
// 1. PREPARE: each group evaluates its operations, locks their keys, and logs its vote.
// 2. DECIDE: the group of the primary key logs the decision. The client can now be answered.
// 3. FINISH: the other groups write their rows if it is a commit, and release their locks.
// 4. FORGET: the group of the primary key drops the record of the commit.

#include "nodes/partition/two_phase/coordinator.h"

#include <algorithm>
#include <map>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/partition/placement/shape.h"

namespace plumbline::two_phase {

using placement::make_reply;

mkv::Reply refuse_long_answer() {
  return make_reply(
      mkv::Reply::INVALID,
      "the results have more than " + std::to_string(kAnswerBytesMax) + " bytes; use fewer keys");
}

void drop_excess_results(mkv::Reply& vote, std::size_t& bytes) {
  if (vote.response().status() != mkv::SUCCESS) return;
  for (mkv::Row& row : *vote.mutable_response()->mutable_rows()) {
    if (bytes > kAnswerBytesMax) Bytes().swap(*row.mutable_value());
    bytes += row.value().size();
  }
}

Coordinator::Coordinator(Bytes id, std::uint64_t round, mkv::Command request)
    : request_(std::move(request)) {
  txn_.set_id(std::move(id));
  txn_.set_primary(request_.operations(0).key());
  txn_.set_round(round);
}

Coordinator::Coordinator(mkv::Transaction entry)
    : txn_(std::move(entry)),
      locked_(txn_.keys().begin(), txn_.keys().end()),
      has_all_keys_(txn_.etag() != 0) {
  // An entry without an etag is only a vote, and the transaction may have ended either way. The
  // participant must not decide alone: it proposes an abort, and follows the answer.
  phase_ = has_all_keys_ ? Phase::kFinish : Phase::kDecide;
  txn_.clear_keys();
  txn_.clear_writes();
}

mkv::Call Coordinator::make_call(mkv::Command::Kind kind, const Bytes& key) const {
  mkv::Call call;
  call.set_key(key);
  call.mutable_command()->set_kind(kind);
  *call.mutable_command()->mutable_txn() = txn_;
  return call;
}

std::vector<mkv::Call> Coordinator::calls(const GroupOf& group_of) {
  std::vector<mkv::Call> calls;
  std::map<GroupId, std::size_t> places;
  const auto place_of = [&](mkv::Command::Kind kind, const Bytes& key) {
    const auto [place, is_new] = places.emplace(group_of(key), calls.size());
    if (is_new) calls.push_back(make_call(kind, key));
    return place->second;
  };
  switch (phase_) {
    case Phase::kPrepare:
      PLUMB_ASSERT(locked_.empty());
      for (const mkv::Operation& operation : request_.operations()) {
        voters_.push_back(place_of(mkv::Command::PREPARE, operation.key()));
        *calls[voters_.back()].mutable_command()->add_operations() = operation;
      }
      break;
    case Phase::kDecide:
      calls.push_back(make_call(mkv::Command::DECIDE, txn_.primary()));
      // The record of a commit lists all keys, so that another coordinator can finish it.
      for (const Bytes& key : locked_) calls[0].mutable_command()->mutable_txn()->add_keys(key);
      break;
    case Phase::kFinish:
      for (const Bytes& key : locked_) place_of(mkv::Command::FINISH, key);
      break;
    default:
      PLUMB_ASSERT(locked_.empty(), "a commit is forgotten after all keys have it");
      calls.push_back(make_call(mkv::Command::FORGET, txn_.primary()));
  }
  return calls;
}

void Coordinator::take(const std::vector<mkv::Reply>& replies) {
  if (phase_ == Phase::kForget) {
    if (replies.front().fate() == mkv::Reply::DONE) phase_ = Phase::kDone;
    return;
  }
  if (phase_ == Phase::kPrepare) {
    count_votes(replies);
  } else {
    if (phase_ == Phase::kDecide) take_decision(replies.front());
    // A reply covers only the range that its group had when it applied the command. Keys that a
    // split has taken away stay in `locked_`, and the next round finds their group.
    for (const mkv::Reply& reply : replies) {
      if (reply.fate() != mkv::Reply::DONE) continue;
      std::erase_if(locked_, [&](const Bytes& key) {
        return placement::range_of(reply.shape()).contains(key);
      });
    }
  }
  if (phase_ != Phase::kFinish || !locked_.empty()) return;
  // A forgotten commit looks like an abort. So only a coordinator that has seen all keys finished
  // may forget it, and one that was resumed from a vote has just the keys of that vote.
  phase_ = txn_.etag() != 0 && has_all_keys_ ? Phase::kForget : Phase::kDone;
}

// Only this coordinator could propose a commit, so its abort needs no entry at the primary key.
void Coordinator::count_votes(const std::vector<mkv::Reply>& votes) {
  results_ = make_reply(mkv::SUCCESS);
  std::uint64_t etag = 0;
  std::vector<int> taken(votes.size());
  PLUMB_ASSERT(std::ssize(voters_) >= request_.operations_size());
  auto voter = voters_.begin();
  for (const mkv::Operation& operation : request_.operations()) {
    PLUMB_ASSERT(*voter < votes.size(), "each call has a reply");
    const mkv::Reply& vote = votes[*voter];
    int& row = taken[*voter++];
    const bool is_yes = vote.response().status() == mkv::SUCCESS;
    // A PREPARE without an answer may have taken its locks, so the abort goes there too.
    if (is_yes || vote.fate() == mkv::Reply::UNKNOWN) locked_.insert(operation.key());
    if (is_yes) {
      // The greatest timestamp of the votes exceeds the etag of each row that is replaced.
      etag = std::max(etag, vote.response().etag());
      if (operation.kind() != mkv::Operation::PUT)
        *results_.mutable_response()->add_rows() = vote.response().rows(row++);
    } else if (vote.fate() == mkv::Reply::INVALID || vote.response().status() == mkv::CONFLICT) {
      answer_ = vote;
    } else if (!answer_) {
      answer_ = make_reply(mkv::TRY_AGAIN);
    }
  }
  if (results_.ByteSizeLong() > kAnswerBytesMax) answer_ = refuse_long_answer();
  // A commit needs a yes from every group. It must be logged before any group finishes it: after a
  // crash of this coordinator, the other groups would otherwise abort.
  txn_.set_etag(answer_ ? 0 : etag);
  results_.mutable_response()->set_etag(etag);
  phase_ = answer_ ? Phase::kFinish : Phase::kDecide;
}

void Coordinator::take_decision(const mkv::Reply& reply) {
  may_have_committed_ |= reply.fate() == mkv::Reply::UNKNOWN;
  if (reply.fate() != mkv::Reply::DONE) return;
  // The logged decision counts, not the proposed one. Another coordinator may have been first.
  txn_.set_etag(reply.response().etag());
  phase_ = Phase::kFinish;
  // A commit that others have finished and forgotten looks like an abort.
  const mkv::Reply aborted =
      may_have_committed_ ? make_reply(mkv::Reply::UNKNOWN) : make_reply(mkv::TRY_AGAIN);
  answer_ = txn_.etag() != 0 ? results_ : aborted;
}

std::uint64_t Coordinator::hash() const {
  std::uint64_t hash = hash_bytes(txn_.SerializeAsString(), static_cast<std::uint64_t>(phase_));
  for (const Bytes& key : locked_) hash = hash_bytes(key, hash);
  if (phase_ == Phase::kDecide)
    hash = hash_bytes(results_.SerializeAsString(), combine(hash, may_have_committed_));
  return combine(hash, has_all_keys_);
}

}  // namespace plumbline::two_phase
