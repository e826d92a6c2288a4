// Begins at the present ends of the binlogs, and undoes splits and merges as far as they are kept.
// A split is undone only if its children have all their changes; otherwise their keys had a gap.

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/partition/client/binlog_follower.h"

namespace plumbline::partition {
namespace {

class Rewinder {
 public:
  Rewinder(const ReadBinlog& read, placement::Range range) : read_(read), range_(range) {}

  // Each listed partition has existed since before the first read. So no key has crossed the border
  // between two of them, and their ends fit together although they are read at different times.
  Status begin(const std::vector<mkv::Partition>& ranges) {
    const Error changing{Errc::kIo, "the partitions are changing, or no node lists them"};
    for (const mkv::Partition& one : ranges) {
      const placement::Range part = range_.within(placement::range_of(one));
      if (part.empty()) continue;
      if (one.id() == 0) {
        return Error{Errc::kInvalid,
                     "no partition has " + placement::describe(part) + "; follow a smaller range"};
      }
      mkv::BinlogPlace place;
      place.set_partition(one.id());
      place.set_start(one.start());
      const Result<Track*> track = add_track(place);
      if (!track) return track.error().code == Errc::kNotFound ? changing : track.error();
      if ((*track)->log.has_heir()) return changing;
    }
    return is_valid(cursor()) ? Status() : changing;
  }

  // From right to left, because a turn depends only on tracks after its own.
  Status rewind() {
    while (!open_.empty()) {
      Track& track = tracks_.at(*open_.rbegin());
      open_.erase(std::prev(open_.end()));
      const Status undone =
          track.turn > track.log.dropped() ? undo_turn(track) : reach_start(track);
      if (!undone && undone.error().code != Errc::kNotFound) return undone;
    }
    return {};
  }

  mkv::BinlogCursor cursor() const {
    mkv::BinlogCursor cursor;
    placement::set_range(cursor, range_);
    for (const auto& [start, track] : tracks_) {
      if (range_.overlaps({start, track.lane.end()})) *cursor.add_lanes() = track.lane;
    }
    return cursor;
  }

 private:
  struct Track {
    void move_to(std::uint64_t position) { lane.mutable_next()->set_position(position); }

    mkv::BinlogInfo log;
    mkv::BinlogCursor::Lane lane = {};
    std::uint64_t turn = 0;  // the last one before the lane's place
  };

  Result<mkv::Response> read_at(mkv::BinlogPlace place, std::uint64_t position) const {
    place.set_position(position);
    return read_binlog_page(read_, place);
  }

  // At the end of the binlog.
  Result<Track*> add_track(const mkv::BinlogPlace& place) {
    const Result<mkv::Response> page = read_at(place, 0);
    if (!page) return page.error();
    const mkv::BinlogInfo& log = page->binlog();
    Track& track = tracks_[place.start()] = {.log = log, .turn = log.last_turn()};
    *track.lane.mutable_next() = log.last();
    track.lane.set_end(log.end());
    track.move_to(log.last().position() + 1);
    open_.insert(place.start());
    return &track;
  }

  // The track may be gone afterwards.
  Status undo_turn(Track& track) {
    const Result<mkv::Response> page = read_at(track.log.last(), track.turn);
    if (!page || page->changes().empty()) {
      track.lane.set_from_oldest(true);
      return page ? Status() : page.error();
    }
    track.move_to(track.turn + 1);
    const mkv::Turn& turn = page->changes(0).turn();
    if (turn.has_source() && range_.overlaps({turn.former_end(), track.lane.end()})) {
      if (const Result<Track*> source = add_track(turn.source()); !source) return source.error();
    }
    const auto is_unwound = [this](const mkv::BinlogPlace& child) {
      const auto own = tracks_.find(child.start());
      if (own == tracks_.end()) return true;
      // After a reset or a promotion, the child has another binlog.
      const mkv::BinlogPlace& next = own->second.lane.next();
      return next.partition() == child.partition() && next.birth() == child.birth() &&
             next.position() == 1;
    };
    if (!std::all_of(turn.children().begin(), turn.children().end(), is_unwound)) return {};
    for (const mkv::BinlogPlace& child : turn.children()) tracks_.erase(child.start());
    track.lane.set_end(turn.former_end());
    track.move_to(std::exchange(track.turn, turn.previous()));
    if (const Bytes start = track.log.last().start(); range_.overlaps({start, turn.former_end()})) {
      open_.insert(start);
    } else {
      tracks_.erase(start);
    }
    return {};
  }

  Status reach_start(Track& track) {
    const Result<std::uint64_t> unlinked = find_unlinked_turn(track);
    if (!unlinked) return Error{Errc::kIo, unlinked.error().detail};
    // A full binlog drops a change with each write, so its oldest is chosen at the first read.
    track.lane.set_from_oldest(*unlinked == 0 && track.log.dropped() != 0);
    if (track.lane.from_oldest()) return {};
    track.move_to(*unlinked + 1);

    // The parent of the first track has kept no key of the range, and so it has no track yet.
    const Bytes& start = track.log.last().start();
    if (!track.log.has_parent() || start > range_.start) return {};
    const Result<Track*> added = add_track(track.log.parent());
    if (!added) return added.error();
    Track& parent = **added;
    parent.lane.set_end(start);
    parent.turn = track.log.parent().position();
    if (parent.turn <= parent.log.dropped()) open_.erase(parent.log.last().start());
    return {};
  }

  // The last split or merge of protocol 1; zero if none is kept.
  Result<std::uint64_t> find_unlinked_turn(const Track& track) const {
    std::uint64_t found = 0;
    for (std::uint64_t next = 0; track.log.is_old() && next < track.lane.next().position();) {
      const Result<mkv::Response> page = read_at(track.log.last(), next);
      if (!page) return page.error();
      if (page->changes().empty()) break;
      for (const mkv::Change& change : page->changes()) {
        next = change.position() + 1;
        if (change.has_end() && next <= track.lane.next().position()) found = change.position();
      }
    }
    return found;
  }

  const ReadBinlog& read_;
  const placement::Range range_;
  std::map<Bytes, Track> tracks_;  // by start
  std::set<Bytes> open_;           // tracks that may go further back
};

}  // namespace

Result<mkv::BinlogCursor> find_oldest_cursor(const ReadBinlog& read,
                                             const std::vector<mkv::Partition>& ranges,
                                             placement::Range range) {
  Rewinder rewinder(read, range);
  Status done = rewinder.begin(ranges);
  if (done) done = rewinder.rewind();
  if (!done) return done.error();
  return rewinder.cursor();
}

}  // namespace plumbline::partition
