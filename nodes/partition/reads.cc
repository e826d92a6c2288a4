// A read of one partition.
//
// 1. Wait until the replica has applied all committed entries (Raft thesis, section 6.4).
// 2. Wait until no prepared transaction may write the keys.
// 3. Take the replica's record and a view of its rows at one instant, and read them.
// 4. If a row is due to expire, make an empty write, and read once more.

#include "nodes/partition/reads.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/fiber/read_in_room.h"
#include "nodes/partition/host/reader.h"
#include "nodes/partition/pipeline/lineage.h"
#include "nodes/partition/pipeline/timestamps.h"
#include "nodes/partition/two_phase/coordinator.h"
#include "nodes/partition/two_phase/ledger.h"
#include "nodes/raft/membership.h"

namespace plumbline::partition {
namespace {

const trace::Probe kReadDropped{"partition.read_dropped", trace::Probe::Need::kOptional};
const trace::Probe kReadPassedOn{"partition.read_passed_on", trace::Probe::Need::kOptional};
const trace::Probe kReadWaited{"partition.read_waited_for_decision", trace::Probe::Need::kOptional};

// Returns whether the row is alive, and then lowers `first_expiry` to its end.
bool note_expiry(const mkv::Row& row, const Reading& at, std::uint64_t& first_expiry) {
  if (pipeline::has_expired(row, at.record->state().timestamp())) return false;
  if (row.expires() != 0) first_expiry = std::min(first_expiry, row.expires());
  return true;
}

Result<mkv::Reply> scan(Yield& yield, const Reading& at, const mkv::ScanRequest& request,
                        std::uint64_t& first_expiry) {
  // The page ends before the first key that awaits a decision: there may never be an instant
  // without any.
  placement::Range free = range_of(request).within(range_of(at.record->state().shape()));
  for (const mkv::Transaction& txn : at.record->state().ledger().prepared()) {
    for (const mkv::Row& row : txn.writes())
      free.end = free.contains(row.key()) ? row.key() : free.end;
  }
  auto rows = scan_rows(yield, *at.view, *at.record, free, request.max_count());
  if (!rows) return rows.error();
  mkv::Reply reply = make_reply(mkv::SUCCESS);
  const Bytes next = rows->empty() ? Bytes(free.end) : placement::key_after(rows->back().key());
  if (range_of(request).contains(next)) reply.mutable_response()->set_next(next);
  for (mkv::Row& row : *rows) {
    if (note_expiry(row, at, first_expiry)) *reply.mutable_response()->add_rows() = std::move(row);
  }
  return reply;
}

// Also returns a record that has it as its own binlog.
std::optional<std::pair<mkv::BinlogInfo, mkv::Record>> find_binlog(
    const mkv::Record& record, const mkv::BinlogRequest& request) {
  const mkv::GroupState& state = record.state();
  mkv::Record stored;
  stored.set_binlog(record.binlog());
  if (state.shape().id() == request.partition())
    return std::pair(pipeline::describe_binlog(state), stored);
  for (int i = state.merged_size() - 1; request.accepts_merged() && i >= 0; --i) {
    if (state.merged(i).info().last().partition() != request.partition()) continue;
    stored.set_binlog(record.merged(i).number());
    return std::pair(state.merged(i).info(), stored);
  }
  return std::nullopt;
}

Result<mkv::Reply> read_binlog(Yield& yield, const Reading& at, const mkv::BinlogRequest& request) {
  const auto found = find_binlog(*at.record, request);
  if (!found) return make_reply(mkv::NOT_FOUND);
  const auto& [log, stored] = *found;
  const std::string name = "partition " + std::to_string(request.partition());
  if (pipeline::binlog_length(at.record->state().shape()) == 0)
    return make_reply(mkv::Reply::INVALID,
                      name + because(why::kByModel, " was added without the stage binlog"));
  const std::uint64_t from = request.position() == 0 ? log.dropped() + 1 : request.position();
  const std::uint64_t last = log.last().position();
  if (from <= log.dropped() || from > last + 1) {
    return make_reply(mkv::Reply::INVALID,
                      "the binlog of " + name +
                          because(why::kByModel, " can be read from position ") +
                          std::to_string(log.dropped() + 1) + " to " + std::to_string(last + 1) +
                          ", not from " + std::to_string(from) + "; begin again with a snapshot");
  }
  mkv::Reply reply = make_reply(mkv::SUCCESS);
  reply.mutable_response()->set_position(last);
  if (request.accepts_merged()) *reply.mutable_response()->mutable_binlog() = log;
  if (const Status read = read_changes(yield, *at.view, stored, from, *reply.mutable_response());
      !read)
    return read.error();
  return reply;
}

bool meets_lock(const mkv::Ledger& ledger, const mkv::Call& call) {
  if (call.kind() != mkv::Call::SCAN) return pipeline::is_blocked(ledger, call.command());
  return std::any_of(
      ledger.prepared().begin(), ledger.prepared().end(), [&](const mkv::Transaction& txn) {
        return two_phase::writes_in(txn, {call.key(), placement::key_after(call.key())});
      });
}

// A leader cannot apply a committed entry while its own log has no space for it, and without a
// majority that can store a vote, it cannot make way. Returns a follower that has the entry then.
NodeId find_stand_in(const Context& context, const replica::Group* member) {
  const raft::Raft* const core = member != nullptr ? member->core() : nullptr;
  if (core == nullptr || core->leading() == nullptr || !context.node.waits_for_space() ||
      core->commit() <= core->durable_index()) {
    return {};
  }
  for (const raft::Progress& peer : core->leading()->peers) {
    if (!peer.silent && peer.match >= core->commit())
      return raft::node_of(core->configuration(), peer.id);
  }
  return {};
}

}  // namespace

std::optional<Reading> Reads::settle(Yield& yield, GroupId group, Instant deadline,
                                     const MustWait& must_wait, bool may_be_vacant) {
  // Without step 1, a leader that was deposed and has not noticed it would answer with old rows.
  if (!context_.catch_up(yield, group, deadline)) return std::nullopt;
  marks::may_stall(yield, "partition.read_confirmed");
  const std::shared_ptr<Part> part = context_.parts->find(group);
  // A frozen source must not answer: on another node, the target of the merge may have absorbed its
  // keys and accepted writes to them.
  const auto is_gone = [&] {
    if (may_be_vacant && part != nullptr)
      return part->has_ended() || part->shape().frozen_for() != 0;
    return part == nullptr || part->has_ended() || !placement::is_serving(part->shape());
  };
  const auto is_settled = [&] {
    // During a batch, the record and the stored rows may not match.
    if (is_gone() || part->busy) return is_gone();
    // A prepared write may be committed already, and visible in another partition. To return the
    // old value here would show half of a transaction.
    if (!must_wait(part->state().ledger())) return true;
    context_.world.trace.reached(kReadWaited);
    return false;
  };
  if (is_gone() || !part->changed.wait(yield, context_.world, deadline, is_settled) || is_gone())
    return std::nullopt;
  Reading reading{part->record, context_.parts->storage().view()};
  reading.view->serve_client({});
  // Without a log, rows are visible before they are durable, and a crash could take them back.
  if (writer_.is_saving(group) && !context_.save(yield, deadline)) return std::nullopt;
  return reading;
}

Result<mkv::Reply> Reads::get(Yield& yield, const Reading& at, const mkv::Command& command,
                              std::uint64_t& first_expiry) const {
  auto rows = read_rows(yield, *at.view, *at.record, command, {}, &context_.options.functions);
  if (!rows) return rows.error();
  for (const auto& [key, row] : *rows) note_expiry(row, at, first_expiry);
  return pipeline::evaluate(command, std::move(*rows), at.record->state().timestamp(),
                            context_.options.functions)
      .reply;
}

// A row expires when the partition's timestamp passes it, so that no slower clock brings it back.
// An empty write moves the timestamp.
mkv::Reply Reads::read(Yield& yield, GroupId group, const mkv::Call& call, Instant deadline) {
  const std::shared_ptr<Part> part = context_.parts->find(group);
  const replica::Group* const member = context_.node.group(group);
  const bool stands_in = call.node() != 0;
  if (const NodeId follower = find_stand_in(context_, member); follower && !stands_in) {
    context_.world.trace.reached(kReadPassedOn);
    mkv::Call passed = call;
    passed.set_node(follower.value);
    passed.clear_via();
    return router_.send(yield, passed, deadline);
  }
  const bool may_answer =
      part != nullptr && !(member != nullptr && member->is_behind()) &&
      (context_.parts->leads(group) || stands_in || part->shape().policy() == mkv::TWO_PHASE);
  if (!may_answer) return make_reply(mkv::Reply::ELSEWHERE);
  const Writer::Place place(writer_, group);
  if (auto full = place.refusal()) return *full;
  const std::uint64_t now = context_.time_of(group);
  for (bool has_written = false;; has_written = true) {
    auto at = settle(yield, group, deadline,
                     [&](const mkv::Ledger& ledger) { return meets_lock(ledger, call); });
    if (!at) break;
    const mkv::Shape& shape = at->record->state().shape();
    // A split may have taken the keys away during the wait.
    if (!range_of(shape).contains(call.key()) || !pipeline::serves(shape, call.command())) break;
    std::uint64_t first_expiry = UINT64_MAX;
    marks::may_stall(yield, "partition.read_has_view");
    at->view->serve_client(yield.cancellation());
    Room reading = wait_to_read(yield, context_.world, two_phase::kAnswerBytesMax);
    Result<mkv::Reply> reply =
        call.kind() == mkv::Call::SCAN     ? scan(yield, *at, call.scan(), first_expiry)
        : call.kind() == mkv::Call::BINLOG ? read_binlog(yield, *at, call.binlog())
                                           : get(yield, *at, call.command(), first_expiry);
    reading.reset();
    if (!reply && is_abandoned(reply.error())) {
      context_.world.trace.reached(kReadDropped);
      return make_reply(mkv::Reply::UNKNOWN);
    }
    if (!reply) {
      context_.parts->storage().halt(reply.error());
      break;
    }
    const mkv::GroupState& state = at->record->state();
    const bool restarts_time = first_expiry != UINT64_MAX && pipeline::is_stalled(state, now) &&
                               context_.follows_clock(group);
    const bool must_write = restarts_time || first_expiry <= pipeline::time_in(state, now);
    if (!must_write || has_written) return std::move(*reply);
    at.reset();  // a store in memory copies itself for a commit while it has a view
    if (writer_.write(yield, group, {}, deadline).fate() != mkv::Reply::DONE) break;
  }
  return make_reply(mkv::Reply::ELSEWHERE);
}

}  // namespace plumbline::partition
