#include "scenarios/stores/partition/data_judge.h"

#include <algorithm>
#include <cstddef>

#include "nodes/partition/placement/range.h"

namespace plumbline::scenarios::reference {
namespace {

constexpr const char* kDataAnswers = "answers follow the model";

bool has_write(const auto& operations) {
  return std::any_of(operations.begin(), operations.end(),
                     [](const mkv::Operation& one) { return one.kind() != mkv::Operation::GET; });
}

std::string describe(const DataCall& call) {
  if (call.method == "Scan")
    return "Scan of " + placement::describe(placement::range_of(call.scan));
  if (call.method == "Binlog")
    return "Binlog of partition " + std::to_string(call.binlog.partition()) + " from position " +
           std::to_string(call.binlog.position());
  if (call.operations.empty()) return call.method + " without keys";
  return call.method + " of " + placement::quote(call.operations[0].key()) +
         (call.operations.size() > 1 ? " and more" : "");
}

bool executes(const Execution& execution, const DataCall& call) {
  std::map<BytesView, std::size_t> taken;
  for (const mkv::Operation& one : call.operations) {
    const auto own = execution.keys.find(one.key());
    const std::size_t next = taken[one.key()]++;
    if (own == execution.keys.end() || next == own->second.operations.size() ||
        !stages_yield(*own->second.shape, one, own->second.operations[next]))
      return false;
  }
  return std::all_of(execution.keys.begin(), execution.keys.end(), [&](const auto& one) {
    return taken[one.first] == one.second.operations.size();
  });
}

std::vector<mkv::Row> results_of(const Execution& execution, const DataCall& call) {
  std::map<BytesView, std::size_t> taken;
  std::vector<mkv::Row> results;
  for (const mkv::Operation& one : call.operations) {
    if (one.kind() != mkv::Operation::PUT)
      results.push_back(execution.keys.at(one.key()).results[taken[one.key()]++]);
  }
  return results;
}

// `etag` is zero for a read that was not logged.
bool reports(const mkv::Response& response, const DataCall& call,
             const std::vector<mkv::Row>& results, std::uint64_t etag) {
  if (call.method == "Get" || call.method == "Remove") {
    const mkv::Row& row = results.front();
    return response.status() == (row.absent() ? mkv::NOT_FOUND : mkv::SUCCESS) &&
           response.value() == row.value() && response.rows().empty() &&
           response.etag() == (call.method == "Get" ? row.etag() : etag);
  }
  return response.status() == mkv::SUCCESS && response.etag() == etag &&
         std::equal(results.begin(), results.end(), response.rows().begin(), response.rows().end(),
                    are_equal);
}

bool has_position(const Frame& frame, std::uint64_t position) {
  return binlog_length(*frame.shape) > 0 &&
         (position == 0 || (position > frame.dropped && position <= frame.position + 1));
}

}  // namespace

DataJudge::Ticket DataJudge::invoke(DataCall call) {
  return open_.insert(open_.end(), {std::move(call), model_.now()});
}

void DataJudge::note_execution(const Execution& execution) {
  if (execution.keys.empty() || execution.keys.begin()->first < kFirstJudgedKey) return;
  std::vector<Open*> senders;
  for (Open& open : open_) {
    if (open.is_executed || open.call.is_malformed || !executes(execution, open.call)) continue;
    open.executions.push_back(execution);
    senders.push_back(&open);
  }
  const auto writes = [](const auto& one) { return has_write(one.second.operations); };
  if (std::none_of(execution.keys.begin(), execution.keys.end(), writes)) return;
  if (senders.size() == 1) senders.front()->is_executed = true;
  if (!senders.empty()) return;
  fail_(kDataAnswers, "the store executes a write of " +
                          placement::quote(execution.keys.begin()->first) +
                          " that no client waits for: it is repeated, incomplete or changed, or "
                          "had to be refused, or was reported as failed");
}

void DataJudge::note_in_sync(std::uint32_t group, LogIndex index) {
  in_sync_[group] = std::max(in_sync_[group], index);
}

void DataJudge::check_route(const mkv::Partition& partition) const {
  for (const auto& shape : model_.shapes()) {
    if (shape->group() == partition.group() && shape->version() == partition.version() &&
        shape->id() == partition.id() && shape->start() == partition.start() &&
        shape->end() == partition.end() && shape->policy() == partition.policy())
      return;
  }
  fail_(kDataAnswers, "a node reports partition " + std::to_string(partition.id()) + " with " +
                          placement::describe(placement::range_of(partition)) + " in version " +
                          std::to_string(partition.version()) + ", which has never existed");
}

void DataJudge::answer(Ticket ticket, const partition::Outcome& outcome) {
  using Fate = partition::Outcome::Fate;
  const Open& open = *ticket;
  const mkv::Response& response = outcome.response;
  const auto object = [&](const std::string& what) {
    fail_(kDataAnswers, outcome.server.host + " answers the " + describe(open.call) + " " + what);
  };
  if (response.has_partition()) check_route(response.partition());
  if (outcome.fate == Fate::kUnknown && has_write(open.call.operations)) return;
  if (open.is_executed && (outcome.fate == Fate::kFailed || response.status() == mkv::CONFLICT)) {
    object("with a failure, although it has taken effect");
  } else if (open.call.is_malformed) {
    if (response.status() != mkv::UNSPECIFIED) object("although it is malformed");
  } else if (outcome.is_invalid && !may_refuse(open)) {
    object("with a refusal, although it is valid: " + outcome.detail);
  } else if (outcome.fate == Fate::kAnswered && !is_right(open, response)) {
    object("with " + mkv::Status_Name(response.status()) + ", etag " +
           std::to_string(response.etag()) + " and " + std::to_string(response.rows_size()) +
           " rows, which fits no state between the call and the answer");
  }
  open_.erase(ticket);
}

bool DataJudge::held_once(const Open& open, const std::function<bool(Tick)>& holds) const {
  for (Tick tick = model_.now() + 1; tick > open.since; --tick) {
    if (holds(tick - 1)) return true;
  }
  return false;
}

Evaluation DataJudge::evaluate_at(const DataCall& call, Tick tick) const {
  return evaluate(
      call.operations, [&](const Bytes& key) { return model_.rows().visible(key, tick); }, 0);
}

bool DataJudge::may_refuse(const Open& open) const {
  const DataCall& call = open.call;
  // Stages run before the log, so a deposed leader may apply those of any earlier partition.
  for (const auto& shape : model_.shapes()) {
    for (const mkv::Operation& one : call.operations) {
      const bool cannot_vote = shape->policy() != mkv::RAFT && call.operations.size() > 1;
      if (lies_in(one.key(), *shape) && (cannot_vote || stages_refuse(*shape, one))) return true;
    }
  }
  return held_once(open, [&](Tick tick) {
    if (call.method != "Binlog") return evaluate_at(call, tick).is_long();
    const Frame& frame = model_.frame_of(call.binlog.key(), tick);
    return frame.shape->id() == call.binlog.partition() &&
           (model_.has_promotions() || !has_position(frame, call.binlog.position()));
  });
}

bool DataJudge::is_right(const Open& open, const mkv::Response& response) {
  const DataCall& call = open.call;
  for (const Execution& execution : open.executions) {
    if (!reports(response, call, results_of(execution, call), execution.etag)) continue;
    const mkv::Shape& shape = *execution.keys.begin()->second.shape;
    if (shape.policy() == mkv::TWO_PHASE && in_sync_[shape.group()] < execution.index)
      fail_(kDataAnswers, "the " + describe(call) + " is answered before the in-sync set has it");
    return true;
  }
  return held_once(open, [&](Tick tick) {
    if (call.method == "Scan") return fits_scan(call.scan, response, tick);
    if (call.method == "Binlog") return fits_binlog(call.binlog, response, tick);
    return fits_read(call, response, tick);
  });
}

bool DataJudge::fits_read(const DataCall& call, const mkv::Response& response, Tick tick) const {
  const Evaluation result = evaluate_at(call, tick);
  if (response.status() == mkv::CONFLICT) return !result.succeeds();
  return result.succeeds() && !has_write(call.operations) &&
         reports(response, call, result.results, 0) &&
         model_.frame_of(call.operations[0].key(), tick).shape->id() != 0;
}

bool DataJudge::fits_scan(const mkv::ScanRequest& scan, const mkv::Response& response,
                          Tick tick) const {
  const Bytes& next = response.next();
  if (response.status() != mkv::SUCCESS ||
      static_cast<std::size_t>(response.rows_size()) > scan.max_count() ||
      (!next.empty() && (next == scan.start() || !lies_in(next, scan))))
    return false;
  const auto rows = model_.rows().visible(scan.start(), next.empty() ? scan.end() : next, tick);
  return std::equal(
      rows.begin(), rows.end(), response.rows().begin(), response.rows().end(),
      [](const mkv::Row* expected, const mkv::Row& row) { return are_equal(*expected, row); });
}

bool DataJudge::fits_binlog(const mkv::BinlogRequest& request, const mkv::Response& response,
                            Tick tick) const {
  const Frame& frame = model_.frame_of(request.key(), tick);
  if (frame.shape->id() != request.partition()) return response.status() == mkv::NOT_FOUND;
  if (response.status() != mkv::SUCCESS || response.position() != frame.position ||
      !has_position(frame, request.position()))
    return false;
  std::uint64_t next = request.position() == 0 ? frame.dropped + 1 : request.position();
  // A promotion drops the binlog outside of any log, so the model does not know when.
  if (request.position() == 0 && model_.has_promotions())
    next = response.changes().empty() ? frame.position + 1 : response.changes(0).position();
  if (response.changes().empty()) return next > frame.position;
  for (const mkv::Change& change : response.changes()) {
    const auto own = frame.changes->find(next++);
    if (own == frame.changes->end() || own->first > frame.position ||
        own->second.SerializeAsString() != change.SerializeAsString())
      return false;
  }
  return true;
}

}  // namespace plumbline::scenarios::reference
