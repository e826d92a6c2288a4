// The state machine of a group. Each replica applies the same commands with the same results, so
// each rule that protects a key is checked here, at the command's place in the log. The
// leader's check of the range before the log only saves work.

#include "nodes/partition/pipeline/apply.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "nodes/partition/pipeline/lineage.h"
#include "nodes/partition/pipeline/renewal.h"
#include "nodes/partition/pipeline/stages.h"
#include "nodes/partition/pipeline/timestamps.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/partition/placement/shape.h"
#include "nodes/partition/two_phase/ledger.h"

namespace plumbline::pipeline {
namespace {

using placement::make_reply;
using placement::range_of;

// The timestamp stage: rises whatever the clocks do (R-mkv-19).
std::uint64_t stamp(mkv::GroupState& state, std::uint64_t time) {
  state.set_timestamp(std::max(state.timestamp() + 1, time));
  return state.timestamp();
}

std::uint64_t follow_clock(mkv::GroupState& state, const mkv::Command& command) {
  if (!command.follows_clock()) return command.time();
  state.set_ahead(time_in(state, command.time()) - command.time());
  return command.time() + state.ahead();
}

mkv::Change make_change(mkv::GroupState& state, std::vector<mkv::Row> rows) {
  state.set_position(state.position() + 1);
  age_merged_binlogs(state);
  mkv::Change change;
  change.set_position(state.position());
  change.set_timestamp(state.timestamp());
  for (mkv::Row& row : rows) {
    if (row.expires() != 0) state.set_has_expiry(true);
    *change.add_rows() = std::move(row);
  }
  return change;
}

bool vote(mkv::GroupState& state, const mkv::Command& command, std::vector<mkv::Row> writes) {
  std::set<Bytes> keys;
  for (const mkv::Operation& operation : command.operations()) keys.insert(operation.key());
  mkv::Transaction txn = command.txn();
  for (const Bytes& key : keys) txn.add_keys(key);
  for (mkv::Row& row : writes) *txn.add_writes() = std::move(row);
  return two_phase::prepare(*state.mutable_ledger(), std::move(txn));
}

Effects apply_operations(mkv::GroupState& state, const mkv::Command& command, Rows rows,
                         const Functions& functions) {
  const mkv::Shape& shape = state.shape();
  // A step may have entered the log since the leader checked the command. The keys may now belong
  // to another group, or to a new partition with other stages.
  if (!serves(shape, command) || command.staged_for() != shape.version())
    return {make_reply(mkv::Reply::ELSEWHERE)};
  const bool prepares = command.kind() == mkv::Command::PREPARE;
  if (const auto& policy = placement::guarantee_of(shape.policy()); prepares && !policy.votes) {
    return {make_reply(mkv::Reply::INVALID, "partition " + std::to_string(shape.id()) +
                                                " has the policy " + policy.name +
                                                "; send its keys in a request of their own")};
  }
  // A command cannot wait for a lock, because the entry that releases it comes later in this log.
  if (is_blocked(state.ledger(), command)) return {make_reply(mkv::TRY_AGAIN)};

  const std::uint64_t now = stamp(state, follow_clock(state, command));
  Evaluation result = evaluate(command, std::move(rows), now, functions);
  Effects effects{std::move(result.reply)};
  if (effects.reply.response().status() != mkv::SUCCESS) return effects;
  effects.reply.mutable_response()->set_etag(now);
  if (prepares) {
    // A vote keeps the evaluated rows in the ledger, so a later commit cannot fail on a condition.
    if (!vote(state, command, std::move(result.writes))) effects.reply = make_reply(mkv::TRY_AGAIN);
  } else if (!result.writes.empty()) {
    for (mkv::Row& row : result.writes) row.set_etag(now);
    effects.change = make_change(state, std::move(result.writes));
  }
  return effects;
}

// A vacant group still ends the transactions that its partition has voted for.
Effects apply_decision(mkv::GroupState& state, const mkv::Command& command) {
  const mkv::Transaction& txn = command.txn();
  // A group without the primary key lacks the record of a commit, and would answer "aborted". A
  // frozen ledger must not change, because each replica of the target absorbs it at another time.
  const bool is_meant =
      command.kind() == mkv::Command::FINISH || range_of(state.shape()).contains(txn.primary());
  if (!is_meant || state.shape().frozen_for() != 0) return {make_reply(mkv::Reply::ELSEWHERE)};
  Effects effects{make_reply(mkv::Reply::DONE)};
  *effects.reply.mutable_shape() = state.shape();
  if (command.renews_binlog()) skip_binlog(state, command.time());
  mkv::Ledger& ledger = *state.mutable_ledger();
  if (command.kind() == mkv::Command::FORGET) {
    two_phase::forget(ledger, txn.id());
    return effects;
  }
  const std::uint64_t decision =
      command.kind() == mkv::Command::DECIDE ? two_phase::decide(ledger, txn) : txn.etag();
  effects.reply.mutable_response()->set_etag(decision);
  std::vector<mkv::Row> rows = two_phase::finish(ledger, txn.id(), decision);
  // The etag of the commit may come from another group. Later writes here must get greater ones,
  // also if a purge has dropped the rows. Replicas of the first protocol lack that second rule.
  if (rows.empty()) {
    if (command.follows_clock()) state.set_timestamp(std::max(state.timestamp(), decision));
    return effects;
  }
  stamp(state, std::max(follow_clock(state, command), decision));
  effects.change = make_change(state, std::move(rows));
  return effects;
}

std::vector<mkv::GroupState> split(mkv::GroupState& state, const mkv::Step& step) {
  const mkv::Ledger whole = std::exchange(*state.mutable_ledger(), {});
  std::vector<mkv::GroupState> children;
  for (mkv::Shape& shape : placement::children_of(step)) {
    // A child inherits the timestamp, so etags keep rising, and the locks, so votes stay binding.
    mkv::GroupState& child = children.emplace_back(state);
    *child.mutable_ledger() = two_phase::part_of(whole, range_of(shape));
    *child.mutable_shape() = std::move(shape);
    child.clear_position();
    child.clear_dropped();
  }
  *state.mutable_ledger() = two_phase::part_of(whole, range_of(state.shape()));
  return children;
}

void absorb(mkv::GroupState& state, const mkv::GroupState& source) {
  // With a lower timestamp, the source's keys could get an etag again, or return after expiry.
  state.set_timestamp(std::max(state.timestamp(), source.timestamp()));
  state.set_has_expiry(state.has_expiry() || source.has_expiry());
  two_phase::merge(*state.mutable_ledger(), source.ledger());
}

Effects apply_step(mkv::GroupState& state, const mkv::Command& command,
                   const mkv::GroupState* source) {
  Effects effects{make_reply(mkv::Reply::DONE)};
  effects.reshaped = placement::reshape(*state.mutable_shape(), command.kind(), command.step());
  *effects.reply.mutable_shape() = state.shape();
  if (!effects.reshaped) return effects;
  // A transaction that commits after a purge must not bring rows back.
  if (command.step().purge()) {
    for (mkv::Transaction& txn : *state.mutable_ledger()->mutable_prepared()) txn.clear_writes();
  }
  if (command.kind() == mkv::Command::CLOSE) state.clear_merged();
  // Splits and merges of the vacant group have used positions.
  if (command.kind() == mkv::Command::OPEN && command.links_binlogs()) {
    state.clear_position();
    renew_binlog(state, command.step().number());
  }
  if (command.kind() == mkv::Command::SPLIT) {
    effects.children = split(state, command.step());
  } else if (command.kind() == mkv::Command::ABSORB) {
    absorb(state, *source);
  } else {
    return effects;
  }
  stamp(state, follow_clock(state, command));
  effects.change = make_change(state, {});
  effects.change->set_end(state.shape().end());
  if (command.links_binlogs() && state.shape().id() != 0 && binlog_length(state.shape()) != 0) {
    *effects.change->mutable_turn() =
        effects.children.empty() ? link_merge(state, *source) : link_split(state, effects.children);
  }
  return effects;
}

}  // namespace

bool serves(const mkv::Shape& shape, const mkv::Command& command) {
  const auto is_own = [&](const mkv::Operation& one) {
    return range_of(shape).contains(one.key());
  };
  return placement::is_serving(shape) &&
         std::all_of(command.operations().begin(), command.operations().end(), is_own);
}

bool is_blocked(const mkv::Ledger& ledger, const mkv::Command& command) {
  return std::any_of(command.operations().begin(), command.operations().end(),
                     [&](const mkv::Operation& one) { return two_phase::is_blocked(ledger, one); });
}

bool absorbs(const mkv::Shape& shape, const mkv::Command& command) {
  return command.kind() == mkv::Command::ABSORB && command.step().number() > shape.version();
}

Effects apply(mkv::GroupState& state, const mkv::Command& command, Rows rows,
              const Functions& functions, const mkv::GroupState* source) {
  switch (command.kind()) {
    case mkv::Command::TXN:
    case mkv::Command::PREPARE: return apply_operations(state, command, std::move(rows), functions);
    case mkv::Command::DECIDE:
    case mkv::Command::FINISH:
    case mkv::Command::FORGET: return apply_decision(state, command);
    default: return apply_step(state, command, source);
  }
}

}  // namespace plumbline::pipeline
