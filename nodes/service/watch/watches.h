#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/ledger_marks.h"
#include "nodes/service/watch/event.h"
#include "nodes/service/watch/page.h"
#include "nodes/service/watch/range_index.h"
#include "nodes/service/watch/recent_events.h"

namespace plumbline::watch {

using StreamId = Id<struct WatchStreamTag>;
// A watcher within its stream.
using WatcherId = Id<struct WatcherTag, std::int64_t>;

struct Request {
  Selection selection;
  std::optional<Revision> from;      // none: all changes after this request
  bool splits_revisions = false;     // responses may have a part of a revision
  bool progress = false;             // see Watches::report_progress()
  WatcherId id;                      // zero: the stream's next free number, from 0
  bool permitted = true;             // otherwise it is refused, in its turn
  std::optional<Revision> end = {};  // the first revision that it does not want; not zero
  bool has_negative_start = false;   // then it is refused, in its turn
};

struct Response {
  enum class Kind {
    kCreated,
    kRefused,    // by the reason in `refusal`; there is no such watcher
    kCanceled,   // by its client, or by the reason in `refusal`
    kCompacted,  // canceled, because the history before `compacted` is gone
    kEvents,
    kProgress,
  };
  enum class Refusal {
    kNone,
    kEmptyRange,
    kDuplicateId,
    kTooManyWatchers,
    kNotPermitted,
    kNegativeStart
  };

  Kind kind = Kind::kEvents;
  std::optional<WatcherId> watcher;  // none: all watchers of the stream
  // That of the store. With events or progress, this response and earlier ones have all events of
  // the watcher up to this revision, unless this is a fragment.
  Revision revision;
  Refusal refusal = Refusal::kNone;
  Revision compacted;
  std::vector<Event> events;
  bool is_fragment = false;  // the next response has more of the last revision
  bool is_complete = false;  // kCanceled, because the watcher has had all events before its end
};

// Delivers the changes of a store to its watchers. A client has one stream with any number of
// watchers, and its shell asks for one response after the other.
//
//  1. A watcher gets all events that it selects from its first revision on, in their order, each
//     once. If some are compacted, it is canceled, and is told from where on there are events.
//  2. The events of a revision are in one response, or in consecutive fragments.
//  3. A stream holds no events that wait for their client, only positions: newer events are shared,
//     and older ones are read from the store's history. So a slow client costs no memory, and
//     misses nothing.
//  4. The revision of a report of progress is >= the watcher's first revision - 1. A client
//     continues after that revision, so a member that lags would otherwise send it back in time.
//  5. A watcher with an end is canceled when it has all events before that revision, even if none
//     of the last changes was to its keys.
class Watches {
 public:
  struct Options {
    std::size_t shared_bytes = 16 << 20;   // of events in memory
    std::size_t response_bytes = 1 << 20;  // of events, unless one revision has more
    std::size_t stream_bytes = SIZE_MAX;   // of the ranges of a stream's watchers
  };
  // Unsent answers of a stream, beyond which its shell reads no further requests.
  static constexpr std::size_t kAnswersMax = 1000;

  // `revision` is that of the store.
  Watches(const Options& options, Revision revision);
  // Further watchers are refused when all together take about this much memory.
  void limit_memory(std::size_t bytes) { memory_max_ = bytes; }

  // The store. The events of one revision, in their order.
  void changed(std::vector<Event> events);
  // The store has changed up to this revision, and its events are only in its history: nobody
  // watches, or the state was replaced by a snapshot.
  void changed_up_to(Revision revision);
  // The same, if all these changes are within `keys`. Watchers of other keys stay up to date.
  // REQUIRES: the ranges are in order, and do not overlap.
  void changed_up_to(Revision revision, const std::vector<KeyRange>& keys);
  // The history before this revision is gone.
  void compacted(Revision revision);
  bool has_watchers() const { return !watchers_.empty(); }
  // The watchers whose events wait to be sent.
  std::size_t count_lagging() const;

  // A client.
  StreamId open();
  void close(StreamId stream);
  bool takes_requests(StreamId stream) const;
  void create(StreamId stream, Request request);
  void cancel(StreamId stream, WatcherId watcher);
  // Cancels the watchers of the stream whose keys are no longer permitted.
  void revoke(StreamId stream, const std::function<bool(const KeyRange&)>& is_permitted);
  // Answered when all watchers of the stream are up to date, and none starts in the future.
  void request_progress(StreamId stream);
  // To be called at intervals: each watcher that wants it, is up to date and had no response since
  // the last call gets a response without events.
  void report_progress();

  // What the stream's shell must do now: nothing until woken() names the stream, send a response,
  // or read history and give it to finish().
  using Next = std::variant<std::monostate, Response, Reading>;
  Next next(StreamId stream);
  // The same, but a page of the shared events becomes a response only if the shell has room for
  // it. Otherwise the shell gets the reading, so that it holds no event while it waits.
  using HasRoom = std::function<bool(const Reading&, const Page&)>;
  Next next(StreamId stream, const HasRoom& has_room);
  // The result of a reading that next() has asked for, to be sent if there is any. If the history
  // was compacted meanwhile, call compacted() and next() instead.
  std::optional<Response> finish(StreamId stream, Page page);
  // Streams that have something to do since next() has returned nothing.
  std::vector<StreamId> woken() { return std::exchange(woken_, {}); }

 private:
  using Number = std::uint64_t;  // of a watcher, never used again

  // Its undelivered events are from `from` to `until`, both included. None if from > until; then it
  // wants no event before `from`.
  struct Watcher {
    StreamId stream;
    WatcherId id;
    Selection selection;
    bool splits_revisions;
    bool progress;
    Position from;
    Revision until;
    Revision last;            // that it wants; until <= last
    bool was_silent = false;  // since the last report_progress()
    marks::Holding counted = marks::hold("watchers");

    bool is_up_to_date() const { return from.revision > until; }
  };
  struct Stream {
    std::map<WatcherId, Number> watchers;
    WatcherId next_id;
    std::size_t range_bytes = 0;
    std::list<Response> answers;
    std::set<Number> behind;        // not up to date, or at their end; they take turns
    std::set<Number> for_progress;  // by report_progress()
    std::set<Number> ahead;         // they started in the future, and may still do so
    Number last_served = 0;
    marks::Holding counted = marks::hold("streams of watchers");
    Number unfinished = 0;  // the watcher whose last response was a fragment
    Number reading = 0;     // the one for which history is being read
    bool wants_progress = false;
    bool waits = false;  // next() has returned nothing
  };

  Response::Refusal refusal_of(const Stream& stream, const Request& request) const;
  void note(Number number, const Event& event);
  void remove(Stream& stream, Number number);
  void wake(StreamId id, Stream& stream);
  bool starts_in_future(Number number) const;
  bool holds_back_progress(StreamId id, Stream& stream);
  void wake_held_back();
  bool is_ending(const Watcher& watcher) const { return watcher.last <= recent_.last(); }
  void wake_ending();
  std::optional<Response> next_progress(Stream& stream);
  Next serve(Stream& stream, Number number, const HasRoom& has_room);
  std::optional<Response> deliver(Stream& stream, Number number, Page page);

  Options options_;
  RecentEvents recent_;
  Revision compacted_;
  RangeIndex ranges_;
  std::map<Number, Watcher> watchers_;
  std::map<StreamId, Stream> streams_;
  std::vector<StreamId> woken_;
  std::set<StreamId> held_back_;  // their answer about progress waits for a later revision
  std::set<std::pair<Revision, Number>> endings_;  // by Watcher::last, until the store has that
  std::size_t memory_ = 0;                         // of all watchers
  std::size_t memory_max_ = SIZE_MAX;
  Number last_watcher_ = 0;
  StreamId last_stream_;
};

}  // namespace plumbline::watch
