#include "scenarios/stores/partition/log_model.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "nodes/partition/placement/registry.h"

namespace plumbline::scenarios::reference {
namespace {

constexpr int kLedgerEntriesMax = 256;
constexpr std::size_t kLedgerSizeMax = 4 << 20;

void add_results(Execution& to, const Frame& group, const mkv::Command& command,
                 const Evaluation& result) {
  for (const mkv::Operation& one : command.operations()) {
    to.keys[one.key()].shape = group.shape;
    to.keys[one.key()].operations.push_back(one);
  }
  for (const mkv::Row& row : result.results) to.keys[row.key()].results.push_back(row);
}

bool is_full(const mkv::Ledger& ledger) {
  return ledger.prepared_size() + ledger.committed_size() >= kLedgerEntriesMax ||
         ledger.ByteSizeLong() >= kLedgerSizeMax;
}

}  // namespace

LogModel::LogModel(Fail fail, std::function<void(const Execution&)> on_execution)
    : fail_(std::move(fail)), on_execution_(std::move(on_execution)) {
  mkv::Shape first;
  first.set_group(placement::kFirstGroup.value);
  frames_.push_back(groups_[first.group()] = {.shape = keep(first)});
}

std::shared_ptr<const mkv::Shape> LogModel::keep(const mkv::Shape& shape) {
  return shapes_.emplace_back(std::make_shared<mkv::Shape>(shape));
}

const Frame& LogModel::frame_of(const Bytes& key, Tick tick) const {
  return *std::find_if(frames_.rbegin(), frames_.rend(), [&](const Frame& frame) {
    return frame.since <= tick && lies_in(key, *frame.shape);
  });
}

const Frame* LogModel::find_group(const mkv::Shape& shape) const {
  const auto found = std::find_if(frames_.rbegin(), frames_.rend(), [&](const Frame& frame) {
    return frame.shape->group() == shape.group() && frame.shape->version() <= shape.version();
  });
  return found == frames_.rend() ? nullptr : &*found;
}

void LogModel::expect_promotion(const mkv::Step& step) {
  mkv::Shape shape = step.others(0);
  shape.set_version(step.number());
  if (!promotions_.contains(shape.group()))
    promotions_[shape.group()] = {step.shape().group(), keep(shape)};
}

Frame& LogModel::begin_group(std::uint32_t group) {
  if (groups_.contains(group)) return groups_[group];
  const Promotion& promotion = promotions_.at(group);
  Frame frame = begin_group(promotion.former);
  frame.shape = promotion.shape;
  frame.dropped = frame.position;
  return groups_[group] = frame;
}

void LogModel::require(const Entry& entry, bool holds, const char* otherwise) const {
  if (holds) return;
  fail_("entries follow the model",
        "entry " + std::to_string(entry.index.value) + " of " + group_name(entry.state.shape()) +
            ", a " + mkv::Command::Kind_Name(entry.command.kind()) + ", " + otherwise);
}

void LogModel::apply(LogIndex index, const mkv::GroupState& state, const mkv::Command& command,
                     const pipeline::Effects& effects) {
  Entry entry{index, state, command, effects, begin_group(state.shape().group())};
  ++tick_;
  if (command.has_step()) {
    reshape(entry);
  } else if (command.kind() == mkv::Command::TXN || command.kind() == mkv::Command::PREPARE) {
    execute(entry);
  } else {
    conclude(entry);
  }
  record_change(entry);
  // Another group may have the keys of a frozen one by now.
  if (state.shape().frozen_for() != 0) return;
  check_state(entry, state);
  rows_.expire(tick_, state);
  entry.group.timestamp = state.timestamp();
  entry.group.since = tick_;
  if (effects.change || effects.reshaped || command.renews_binlog()) frames_.push_back(entry.group);
}

bool LogModel::is_blocked(const mkv::Operation& operation) const {
  return std::any_of(open_.begin(), open_.end(), [&](const auto& txn) {
    const auto lock = txn.second.locks.find(operation.key());
    return lock != txn.second.locks.end() &&
           (lock->second || operation.kind() != mkv::Operation::GET);
  });
}

bool LogModel::admits(const Entry& entry) const {
  const mkv::Shape& shape = *entry.group.shape;
  const mkv::Reply& reply = entry.effects.reply;
  bool serves =
      shape.id() != 0 && shape.frozen_for() == 0 && entry.command.staged_for() == shape.version();
  bool meets_lock = false;
  for (const mkv::Operation& one : entry.command.operations()) {
    serves &= lies_in(one.key(), shape);
    meets_lock |= is_blocked(one);
  }
  if (!serves) {
    require(entry, reply.fate() == mkv::Reply::ELSEWHERE, "was meant for another range or version");
  } else if (entry.command.has_txn() && shape.policy() != mkv::RAFT) {
    require(entry, reply.fate() == mkv::Reply::INVALID, "votes under a policy without votes");
  } else if (meets_lock) {
    require(entry, reply.response().status() == mkv::TRY_AGAIN, "ignores a lock");
  } else {
    return true;
  }
  return false;
}

void LogModel::execute(Entry& entry) {
  if (!admits(entry)) return;
  const std::uint64_t timestamp = entry.state.timestamp();
  const mkv::Response& response = entry.effects.reply.response();
  require(entry, timestamp > entry.group.timestamp && timestamp >= entry.command.time(),
          "is refused without a reason, or gets no new timestamp");
  rows_.expire(tick_, entry.state);
  Evaluation result = evaluate(
      entry.command.operations(), [this](const Bytes& key) { return rows_.visible(key, tick_); },
      timestamp);
  if (!result.succeeds()) {
    const bool is_too_long = result.is_long() && entry.effects.reply.fate() == mkv::Reply::INVALID;
    return require(entry, response.status() == mkv::CONFLICT || is_too_long,
                   "has a condition, function or size that must refuse it");
  }
  if (entry.command.has_txn()) {
    vote(entry, result);
    if (response.status() == mkv::TRY_AGAIN) return;
  }
  require(entry,
          response.status() == mkv::SUCCESS && response.etag() == timestamp &&
              std::equal(result.results.begin(), result.results.end(), response.rows().begin(),
                         response.rows().end(), are_equal),
          "has another status, etag or result than in the model");
  if (entry.command.has_txn()) return;
  Execution execution{.keys = {}, .etag = timestamp, .index = entry.index};
  add_results(execution, entry.group, entry.command, result);
  on_execution_(execution);
  entry.writes = std::move(result.writes);
  for (auto& [key, row] : entry.writes) {
    row.set_etag(timestamp);
    rows_.show(tick_, row);
  }
}

void LogModel::vote(const Entry& entry, const Evaluation& result) {
  const mkv::Transaction& named = entry.command.txn();
  const Operations& operations = entry.command.operations();
  const auto is_primary = [&](const mkv::Operation& one) { return one.key() == named.primary(); };
  const bool is_late = named.round() < entry.group.round &&
                       std::any_of(operations.begin(), operations.end(), is_primary);
  if (entry.effects.reply.response().status() == mkv::TRY_AGAIN)
    return require(entry, is_late || is_full(entry.state.ledger()), "votes no without a reason");
  require(entry, !is_late, "locks the primary key of a transaction that may have been aborted");
  Transaction& txn = open_[named.id()];
  txn.primary = named.primary();
  txn.round = named.round();
  for (const mkv::Operation& one : operations) txn.locks.try_emplace(one.key());
  for (const auto& [key, row] : result.writes) txn.locks[key] = row;
  add_results(txn.execution, entry.group, entry.command, result);
  txn.execution.etag = std::max(txn.execution.etag, entry.state.timestamp());
}

std::uint64_t LogModel::decide(Entry& entry, Transaction& txn) {
  const mkv::Transaction& named = entry.command.txn();
  if (txn.is_recorded) return txn.execution.etag;
  const bool is_open = txn.locks.contains(named.primary());
  if (!is_open) entry.group.round = std::max(entry.group.round, named.round() + 1);
  const std::uint64_t decision = is_open ? named.etag() : 0;
  const bool is_first = decisions_.emplace(named.id(), decision).second;
  if (decision == 0) return 0;
  require(entry, is_first, "commits a transaction that has ended before");
  require(entry, decision == txn.execution.etag, "lacks the greatest timestamp of the votes");
  require(entry,
          std::equal(named.keys().begin(), named.keys().end(), txn.locks.begin(), txn.locks.end(),
                     [](const Bytes& key, const auto& lock) { return key == lock.first; }),
          "commits other keys than those that have voted");
  txn.is_recorded = true;
  for (auto& [key, row] : txn.locks) {
    if (!row) continue;
    row->set_etag(decision);
    rows_.show(tick_, *row);
  }
  on_execution_(txn.execution);
  return decision;
}

void LogModel::conclude(Entry& entry) {
  const mkv::Transaction& named = entry.command.txn();
  const mkv::Command::Kind kind = entry.command.kind();
  const mkv::Shape& shape = *entry.group.shape;
  const bool is_meant =
      shape.frozen_for() == 0 && (kind == mkv::Command::FINISH || lies_in(named.primary(), shape));
  require(entry, is_meant == (entry.effects.reply.fate() == mkv::Reply::DONE),
          "must take effect exactly if the group has its key and is not frozen");
  if (!is_meant) return;
  if (entry.command.renews_binlog()) {
    require(entry, entry.state.position() > entry.group.position, "repeats positions of a binlog");
    entry.group.position = entry.group.dropped = entry.state.position();
  }
  Transaction& txn = open_[named.id()];
  if (kind == mkv::Command::FORGET) {
    require(entry, txn.locks.empty(), "forgets a commit that a participant has not finished");
    txn.is_recorded = false;
  } else {
    const std::uint64_t decision = kind == mkv::Command::DECIDE ? decide(entry, txn) : named.etag();
    require(entry, entry.effects.reply.response().etag() == decision, "reports another decision");
    for (auto lock = txn.locks.lower_bound(shape.start());
         lock != txn.locks.end() && lies_in(lock->first, shape); lock = txn.locks.erase(lock)) {
      require(entry, decision == decisions_[named.id()], "contradicts the logged decision");
      if (decision != 0 && lock->second) entry.writes[lock->first] = *lock->second;
    }
    require(entry, entry.writes.empty() || entry.state.timestamp() >= decision,
            "leaves the timestamp below the etag of its rows");
  }
  if (txn.locks.empty() && !txn.is_recorded) open_.erase(named.id());
}

void LogModel::reshape(Entry& entry) {
  Frame& group = entry.group;
  const mkv::Step& step = entry.command.step();
  const mkv::Command::Kind kind = entry.command.kind();
  const bool is_new = step.number() + (kind == mkv::Command::THAW ? 1 : 0) > group.shape->version();
  require(entry,
          is_new == entry.effects.reshaped &&
              entry.state.shape().version() == std::max(step.number(), group.shape->version()),
          "must take effect exactly if its step is new to the group");
  if (!entry.effects.reshaped) return;
  group.shape = keep(entry.state.shape());
  entry.moves_end = kind == mkv::Command::SPLIT || kind == mkv::Command::ABSORB;
  for (const mkv::GroupState& child : entry.effects.children) {
    check_state(entry, child);
    frames_.push_back(groups_[child.shape().group()] = {.since = tick_,
                                                        .shape = keep(child.shape()),
                                                        .timestamp = child.timestamp(),
                                                        .round = group.round});
  }
  if (kind == mkv::Command::ABSORB) {
    const Frame& source = begin_group(step.others(0).group());
    group.timestamp = std::max(group.timestamp, source.timestamp);
    group.round = std::max(group.round, source.round);
  }
  if (kind == mkv::Command::CLOSE) group.dropped = group.position;
  if (kind == mkv::Command::OPEN && entry.command.links_binlogs())
    group = {.shape = group.shape, .timestamp = group.timestamp, .round = group.round};
  if (!step.purge()) return;
  rows_.purge(tick_, entry.state);
  for (auto& [id, txn] : open_) {
    for (auto& [key, row] : txn.locks) {
      if (lies_in(key, *group.shape)) row.reset();
    }
  }
}

void LogModel::record_change(Entry& entry) {
  const std::optional<mkv::Change>& change = entry.effects.change;
  require(entry, change.has_value() == (entry.moves_end || !entry.writes.empty()),
          change ? "must change nothing" : "loses its change");
  if (!change) return;
  Frame& group = entry.group;
  const auto is_expected = [&](const mkv::Row& row) {
    return entry.writes.contains(row.key()) && are_equal(row, entry.writes[row.key()]);
  };
  require(entry,
          static_cast<std::size_t>(change->rows_size()) == entry.writes.size() &&
              std::all_of(change->rows().begin(), change->rows().end(), is_expected),
          "writes other rows than the model");
  ++group.position;
  require(entry,
          change->position() == group.position && change->has_end() == entry.moves_end &&
              (!entry.moves_end || change->end() == group.shape->end()),
          "gives its change a wrong position or end");
  for (const auto& [key, row] : entry.writes) rows_.store(entry.state, row);
  const std::uint64_t length = binlog_length(*group.shape);
  if (length > 0) (*group.changes)[group.position] = *change;
  if (group.position > group.dropped + length) group.dropped = group.position - length;
}

// `state` is that of the entry's group, or of one of its children.
void LogModel::check_state(const Entry& entry, const mkv::GroupState& state) const {
  require(entry, state.timestamp() >= entry.group.timestamp, "takes a timestamp back");
  require(entry, state.ledger().round() == entry.group.round,
          "leaves a wrong round, which decides about late votes");
  // For each transaction and key, whether it is written. A commit has the empty key.
  std::map<std::pair<BytesView, BytesView>, bool> expected;
  std::map<std::pair<BytesView, BytesView>, bool> found;
  for (const auto& [id, txn] : open_) {
    for (const auto& [key, row] : txn.locks) {
      if (lies_in(key, state.shape())) expected[{id, key}] = row.has_value();
    }
    if (txn.is_recorded && lies_in(txn.primary, state.shape())) expected[{id, ""}] = true;
  }
  for (const mkv::Transaction& txn : state.ledger().prepared()) {
    for (const Bytes& key : txn.keys()) found[{txn.id(), key}] = false;
    for (const mkv::Row& row : txn.writes()) found[{txn.id(), row.key()}] = true;
    const auto own = open_.find(txn.id());
    require(entry,
            own != open_.end() && own->second.primary == txn.primary() &&
                own->second.round == txn.round(),
            "leaves a vote that has ended, or has lost its primary key or round");
  }
  for (const mkv::Transaction& txn : state.ledger().committed()) found[{txn.id(), ""}] = true;
  require(entry, found == expected, "leaves other locks or commits in a ledger than the model");
}

}  // namespace plumbline::scenarios::reference
