// A lane is a place in the binlog of one partition. At their places, the partitions of the lanes
// cover the range without overlap, so each key is in one lane at a time. A split adds lanes. A
// merge waits until the lane of its source has reached its end, and then removes that lane.

#include "nodes/partition/client/binlog_follower.h"

#include <algorithm>
#include <string>
#include <utility>

namespace plumbline::partition {
namespace {

Error cannot_continue(const mkv::BinlogPlace& place, const std::string& because) {
  return {Errc::kNotFound, "the changes of partition " + std::to_string(place.partition()) +
                               " cannot be followed, because " + because +
                               "; begin again with a snapshot"};
}

}  // namespace

Result<mkv::Response> read_binlog_page(const ReadBinlog& read, const mkv::BinlogPlace& from) {
  mkv::BinlogRequest request;
  request.set_key(from.start());
  request.set_partition(from.partition());
  request.set_position(from.position());
  request.set_accepts_merged(true);
  Outcome page = read(request);
  const mkv::Response& response = page.response;
  if (page.is_invalid)
    return Error{from.position() == 0 ? Errc::kInvalid : Errc::kNotFound, page.detail};
  // Version 0 is the answer of a node that has not seen the store begin.
  const bool is_vacant = response.status() == mkv::BAD_NODE && response.partition().id() == 0 &&
                         response.partition().version() != 0;
  if (is_vacant || response.status() == mkv::NOT_FOUND)
    return cannot_continue(from, "it was removed, or merged too long ago");
  if (response.status() != mkv::SUCCESS) return Error{Errc::kIo, page.detail};
  if (!response.has_binlog())
    return Error{Errc::kInvalid, "a node runs a release that cannot do this; upgrade all nodes"};
  if (from.birth() != 0 && from.birth() != response.binlog().last().birth())
    return cannot_continue(from, "it was promoted, reset or added again, or is in another store");
  return std::move(page.response);
}

bool is_valid(const mkv::BinlogCursor& cursor) {
  const auto& lanes = cursor.lanes();
  const placement::Range range = placement::range_of(cursor);
  for (int i = 0; i < lanes.size(); ++i) {
    const mkv::BinlogPlace& next = lanes[i].next();
    const bool follows = i == 0 || (!next.start().empty() && next.start() == lanes[i - 1].end());
    if (!follows || next.position() == 0 || !range.overlaps({next.start(), lanes[i].end()}))
      return false;
  }
  return !lanes.empty() && range.within({lanes[0].next().start(), lanes.rbegin()->end()}) == range;
}

BinlogFollower::BinlogFollower(const mkv::BinlogCursor& cursor)
    : start_(cursor.start()), end_(cursor.end()), store_(cursor.store()) {
  for (const Lane& lane : cursor.lanes()) lanes_[lane.next().start()] = lane;
  for (const mkv::BinlogPlace& one : cursor.taken()) taken_[one.partition()] = one.position();
}

mkv::BinlogCursor BinlogFollower::cursor() const {
  mkv::BinlogCursor cursor;
  placement::set_range(cursor, range());
  cursor.set_store(store_);
  for (const auto& [start, lane] : lanes_) *cursor.add_lanes() = lane;
  for (const auto& [partition, position] : taken_) {
    mkv::BinlogPlace& place = *cursor.add_taken();
    place.set_partition(partition);
    place.set_position(position);
  }
  return cursor;
}

void BinlogFollower::skip(std::uint64_t partition, std::uint64_t position) {
  taken_[partition] = position;
}

Result<bool> BinlogFollower::advance(const ReadBinlog& read, const Take& take) {
  bool is_behind = false;
  for (auto next = lanes_.begin(); next != lanes_.end();) {
    const Bytes start = next->first;
    const Result<bool> lags = advance(next->second, read, take);
    if (!lags) return lags;
    is_behind |= *lags;
    next = lanes_.upper_bound(start);
  }
  return is_behind;
}

// The lane may be gone afterwards.
Result<bool> BinlogFollower::advance(Lane& lane, const ReadBinlog& read, const Take& take) {
  mkv::BinlogPlace from = lane.next();
  if (lane.from_oldest()) {
    const auto taken = taken_.find(from.partition());
    from.set_position(taken == taken_.end() ? 0 : std::min(from.position(), taken->second + 1));
  }
  std::uint64_t store = 0;
  const ReadBinlog read_and_note = [&](const mkv::BinlogRequest& request) {
    Outcome outcome = read(request);
    store = outcome.store;
    return outcome;
  };
  Result<mkv::Response> page = read_binlog_page(read_and_note, from);
  // A recovered store keeps its binlogs, but may give lost positions to other changes.
  if (store_ == 0) store_ = store;
  if (store != 0 && store != store_)
    return cannot_continue(from, "it is in another store now, as after a recovery or a restore");
  if (!page) return page.error();
  const mkv::BinlogInfo& log = page->binlog();
  if (log.dropped() >= lane.next().position())
    return cannot_continue(from, "its binlog has dropped some before they were read");
  lane.clear_from_oldest();
  lane.mutable_next()->set_position(std::max(from.position(), log.dropped() + 1));

  for (mkv::Change& change : *page->mutable_changes()) {
    const std::uint64_t position = change.position();
    if (change.has_end() && !change.has_turn())
      return cannot_continue(from, "it was split or merged before all nodes ran 0.3.0");
    if (change.has_turn() && !pass_turn(lane, change)) return true;
    if (Status taken = deliver(from.partition(), std::move(change), take); !taken)
      return taken.error();
    lane.mutable_next()->set_position(position + 1);
  }
  if (lane.next().position() <= log.last().position()) return true;

  // The heir of the first lane had no key of the range, and so it has no lane that waits.
  if (log.has_heir() && from.start() <= start_) {
    mkv::BinlogPlace after = log.heir();
    after.set_position(after.position() + 1);
    lanes_.erase(from.start());
    add_lane(after, log.end());
  }
  return log.has_heir();
}

Status BinlogFollower::deliver(std::uint64_t partition, mkv::Change change, const Take& take) {
  if (const auto taken = taken_.find(partition); taken != taken_.end()) {
    const std::uint64_t last = taken->second;
    if (change.position() >= last) taken_.erase(taken);
    if (change.position() <= last) return {};
  }
  auto& rows = *change.mutable_rows();
  const auto is_outside = [this](const mkv::Row& row) { return !range().contains(row.key()); };
  rows.erase(std::remove_if(rows.begin(), rows.end(), is_outside), rows.end());
  return rows.empty() ? Status() : take(partition, change);
}

// Returns false if the lane must wait, or is gone.
bool BinlogFollower::pass_turn(Lane& lane, const mkv::Change& change) {
  const mkv::Turn& turn = change.turn();
  if (const auto source = lanes_.find(turn.source().start());
      turn.has_source() && source != lanes_.end()) {
    // Otherwise later changes of the source's keys would overtake earlier ones.
    const mkv::BinlogPlace& next = source->second.next();
    const bool has_ended =
        next.partition() == turn.source().partition() && next.position() > turn.source().position();
    if (!has_ended || source->second.from_oldest()) return false;
    lanes_.erase(source);
  }
  Bytes end = turn.former_end();
  for (auto child = turn.children().rbegin(); child != turn.children().rend(); ++child)
    add_lane(*child, std::exchange(end, child->start()));
  lane.set_end(change.end());
  if (range().overlaps({lane.next().start(), lane.end()})) return true;
  lanes_.erase(Bytes(lane.next().start()));
  return false;
}

void BinlogFollower::add_lane(const mkv::BinlogPlace& next, const Bytes& end) {
  if (!range().overlaps({next.start(), end})) return;
  Lane& lane = lanes_[next.start()];
  *lane.mutable_next() = next;
  lane.set_end(end);
}

}  // namespace plumbline::partition
