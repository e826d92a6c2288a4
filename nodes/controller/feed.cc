// A stream of changes. Over HTTP these are server-sent events (HTML Living Standard), with a
// revision as the id, so that a client resumes with Last-Event-ID on any member.
//
// 1. Listen for the changes after the present revision.
// 2. Bring the client to that revision: from the history if it resumes, and otherwise with "reset"
//    and, if it has asked for that, the state.
// 3. Send "synced", and then each commit when it is applied.
//
// If the history lacks a revision that the client needs, the stream begins again with "reset".

#include "nodes/controller/feed.h"

#include <string>
#include <utility>
#include <variant>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/fiber/read_in_room.h"
#include "nodes/trace/trace.h"

namespace plumbline::controller {
namespace {

const trace::Probe kStateInPages{"controller.state_in_pages", trace::Probe::Need::kOptional};
const trace::Probe kReplayInPages{"controller.replay_in_pages", trace::Probe::Need::kOptional};
const trace::Probe kStreamLags{"controller.stream_lags", trace::Probe::Need::kOptional};
const trace::Probe kStreamReset{"controller.stream_reset", trace::Probe::Need::kOptional};
const trace::Probe kStreamsCutOff{"controller.streams_cut_off", trace::Probe::Need::kOptional};

using namespaces::Tables;

constexpr Duration kHeartbeatEvery = seconds(1);
// A stream holds these without room, and each may have 4 KiB.
constexpr std::size_t kSpacesAtOnce = 16;
// Streams read a commit with more bytes of events from the history.
constexpr std::size_t kEncodedCommitBytesMax = 16 << 20;

// Keys of one namespace are together, because names have no NUL.
Bytes watched_key(const std::string& space, const Bytes& key) { return space + '\0' + key; }

KeyRange watched_range(const std::string& space, const KeyRange& keys) {
  if (space.empty()) return keys;
  return {watched_key(space, keys.key), keys.single() ? Bytes() : watched_key(space, keys.end)};
}

// Leaves the id only to the last event of each commit. `is_fragment`: the last commit continues.
void keep_last_ids(std::vector<Feed::Event>& events, bool is_fragment) {
  for (std::size_t i = 0; i < events.size(); ++i) {
    const bool continues = i + 1 == events.size() ? is_fragment : events[i + 1].id == events[i].id;
    // A client takes an id as the end of a commit, and would otherwise show half of a batch.
    if (continues) events[i].id.reset();
  }
}

}  // namespace

// A stream from its beginning, a reset or a rest to the next of these, or to its end. Functions
// return false when it cannot go on.
class Feed::Sender {
 public:
  Sender(Yield& yield, Feed& feed, watch::StreamId id, const Access& access, const Send& send)
      : yield_(yield),
        feed_(feed),
        id_(id),
        listener_(feed.listeners_.at(id)),
        access_(access),
        send_(send) {}

  // True: the history lacks changes that the client needs.
  bool run(std::optional<Revision> since, bool state) {
    // Nothing has suspended since listen(), so the listener has exactly the changes after `now`.
    // The state is read at `now` too, however long that takes, so no change falls between the two.
    const Revision now = revision();
    if (since > now) return true;  // of another store
    const bool has_begun = since ? replay({access_.space, {since->next(), 0}, now})
                                 : emit({{"reset"}}) && (!state || send_state(now));
    if (has_begun && emit_synced(now)) return go_on();
    return has_gap_ && !listener_.ended;
  }
  // The same after a rest.
  bool go_on() {
    while (send_next()) continue;
    return has_gap_ && !listener_.ended;
  }

 private:
  Revision revision() const { return feed_.store_.live().summary().revision; }
  namespaces::PageSize page_size() const { return {feed_.store_.options().page_bytes}; }

  bool may_go_on() {
    if (!listener_.ended) listener_.ended = feed_.store_.guard().check(access_);
    return !listener_.ended;
  }
  // The right is checked before each send, because a stream may outlive its token.
  bool emit(const std::vector<Event>& events) {
    return may_go_on() && (events.empty() || send_(events));
  }
  bool emit_synced(Revision at) { return emit({{.name = "synced", .id = at}}); }

  // Shows the tables if they still know revision `at`.
  bool show(Revision at, const namespaces::Machine::View& view) {
    const auto failure = feed_.store_.show(yield_, access_, [&](const Tables& tables) {
      // Retention goes on between two pages, so each page checks again.
      has_gap_ = !tables.knows(at);
      if (!has_gap_) view(tables);
    });
    if (failure) listener_.ended = failure;
    return !failure && !has_gap_;
  }

  // Sends the events of `read`, which may be called again when there is room for them.
  using Events = std::optional<std::vector<Event>>;
  bool emit_in_room(const std::function<Events()>& read) {
    Room room;
    const Events events = read_in_room(yield_, feed_.world_, room, read, [](const Events& all) {
      std::size_t bytes = 0;
      if (!all) return bytes;
      for (const Event& event : *all) bytes += sizeof(event) + event.data.size();
      return bytes;
    });
    return events && emit(*events);
  }

  bool send_state(Revision at) {
    if (!access_.space.empty()) return send_keys(access_.space, at);
    namespaces::Page<namespaces::Usage, std::string> page{.next = ""};
    while (page.next) {
      const std::string after = *page.next;
      if (!show(at, [&](const Tables& tables) {
            page = tables.spaces(after, {page_size().bytes, kSpacesAtOnce});
          }))
        return false;
      for (const namespaces::Usage& usage : page.items) {
        if (!send_keys(usage.space, at)) return false;
      }
    }
    return true;
  }

  bool send_keys(const std::string& space, Revision at) {
    namespaces::Page<namespaces::Entry, std::string> page{.next = ""};
    while (page.next) {
      const namespaces::Listing listing{.space = space, .after = *page.next, .at = at};
      const auto read = [&]() -> Events {
        if (!show(at, [&](const Tables& tables) { page = tables.list(listing, page_size()); }))
          return std::nullopt;
        std::vector<Event> events;
        for (namespaces::Entry& entry : std::exchange(page.items, {})) {
          events.push_back({"kv", Blob(feed_.encode_(space, {entry.key, std::move(entry.value)},
                                                     entry.revision))});
        }
        return events;
      };
      if (!emit_in_room(read)) return false;
      if (page.next) feed_.world_.trace.reached(kStateInPages);
      marks::may_stall(yield_, "controller.state_page_sent");
    }
    return true;
  }

  bool replay(namespaces::Replay wanted) {
    namespaces::Page<namespaces::Change, watch::Position> page{.next = wanted.from};
    while (page.next && page.next->revision <= wanted.until) {
      wanted.from = *page.next;
      const auto view = [&](const Tables& tables) { page = tables.changes(wanted, page_size()); };
      const auto read = [&]() -> Events {
        if (!show(wanted.from.revision.previous(), view)) return std::nullopt;
        std::vector<Event> events;
        for (const namespaces::Change& change : std::exchange(page.items, {})) {
          events.push_back(
              {"kv", Blob(feed_.encode_(change.space, change.write, change.revision))});
          // Without the replaced values, the client has a state that existed only at the end.
          if (!wanted.latest_only) events.back().id = change.revision;
        }
        keep_last_ids(events,
                      page.next && !events.empty() && events.back().id == page.next->revision);
        return events;
      };
      if (!emit_in_room(read)) return false;
      if (page.next) feed_.world_.trace.reached(kReplayInPages);
    }
    return true;
  }

  bool send_next() {
    Room room;
    const watch::Watches::Next next =
        feed_.watches_.next(id_, [&](const watch::Reading&, const watch::Page& page) {
          return feed_.find_room(page, room);
        });
    if (const auto* const response = std::get_if<watch::Response>(&next))
      return send_shared(*response);
    if (const auto* const reading = std::get_if<watch::Reading>(&next))
      return send_latest(reading->from);
    if (may_go_on()) listener_.woken.rest(yield_);
    return false;
  }

  bool send_shared(const watch::Response& response) {
    if (response.kind == watch::Response::Kind::kProgress) return emit_synced(response.revision);
    std::vector<Event> events;
    for (const watch::Event& event : response.events)
      events.push_back({"kv", event.value, event.revision});
    keep_last_ids(events, response.is_fragment);
    return emit(events);
  }

  // The client lags by more than the shared events, or the budget has no room for them.
  bool send_latest(watch::Position from) {
    feed_.world_.trace.reached(kStreamLags);
    const Revision until = revision();
    feed_.watches_.finish(id_, {.next = {until.next(), 0}});
    return replay({access_.space, from, until, /*latest_only=*/true}) && emit_synced(until);
  }

  Yield& yield_;
  Feed& feed_;
  const watch::StreamId id_;
  Listener& listener_;
  const Access& access_;
  const Send& send_;
  bool has_gap_ = false;
};

Feed::Feed(World& world, Store& store, Encode encode)
    : world_(world),
      store_(store),
      encode_(encode),
      watches_({.shared_bytes = store.options().shared_event_bytes,
                .response_bytes = store.options().page_bytes},
               store.live().summary().revision) {
  store.live().add(*this);
  world.tasks.spawn("stream.heartbeat", [this](Yield& yield) {
    for (;;) {
      world_.tasks.sleep_until(yield, world_.clock.now() + kHeartbeatEvery);
      if (!listeners_.empty()) send_heartbeats(yield);
    }
  });
}

// A member that is cut off must not let its clients take their state for current.
void Feed::send_heartbeats(Yield& yield) {
  const std::optional<Refusal> failure = store_.reach_leader(yield);
  if (failure) world_.trace.reached(kStreamsCutOff);
  for (auto& [id, listener] : listeners_) {
    if (failure) listener.ended = failure;
    watches_.request_progress(id);
  }
  wake_listeners();
}

bool Feed::find_room(const watch::Page& page, Room& room) {
  std::size_t bytes = 0;
  for (const watch::Event& event : page.events) bytes += event.bytes();
  if (bytes <= MemoryBudget::kBufferBytes) return true;
  const watch::Event& first = page.events.front();
  const std::tuple key(first.revision, Bytes(first.key.view()), bytes);
  room = rooms_.find(key);
  if (!room) room = memory_of(world_)->try_take(MemoryUse::kAnswer, bytes);
  if (room) rooms_.put(key, room);
  return room != nullptr;
}

void Feed::wake_listeners() {
  for (const watch::StreamId id : watches_.woken()) {
    if (const auto found = listeners_.find(id); found != listeners_.end())
      found->second.woken.set();
  }
  // An idle stream must also end when its token is revoked.
  if (rights_ == store_.live().summary().rights) return;
  rights_ = store_.live().summary().rights;
  for (auto& [id, listener] : listeners_) listener.woken.set();
}

void Feed::begin(const namespaces::Summary& summary) {
  watches_.changed_up_to(summary.revision);
  wake_listeners();
}

void Feed::follow(const namespaces::Changes& changes) {
  if (listeners_.empty()) return begin(changes.summary);
  for (const namespaces::Commit& commit : changes.commits) {
    std::vector<watch::Event> events;
    std::size_t bytes = 0;
    for (const namespaces::Write& write : commit.writes) {
      if (bytes > kEncodedCommitBytesMax || marks::unusual("controller.long_commit")) break;
      events.push_back({.revision = commit.revision,
                        .deleted = !write.value,
                        .key = Blob(watched_key(commit.space, write.key)),
                        .value = Blob(encode_(commit.space, write, commit.revision))});
      bytes += events.back().bytes();
    }
    if (events.size() < commit.writes.size()) {
      watches_.changed_up_to(commit.revision,
                             {watched_range(commit.space, namespaces::names_with(""))});
    } else {
      watches_.changed(std::move(events));
    }
  }
  wake_listeners();
}

watch::StreamId Feed::listen(const std::string& space, const KeyRange& keys) {
  const watch::StreamId id = watches_.open();
  listeners_[id];
  watches_.create(id,
                  {.selection = {.keys = watched_range(space, keys)}, .splits_revisions = true});
  return id;
}

void Feed::close(watch::StreamId id) {
  listeners_.erase(id);
  watches_.close(id);
}

std::optional<Refusal> Feed::check_room() const {
  if (listeners_.size() < marks::limit("controller.few_streams", store_.options().streams_max, 2))
    return std::nullopt;
  return Refusal{503,
                 "this member serves " + std::to_string(listeners_.size()) +
                     because(why::kCallLimit, " streams, which is its limit; ask another one")};
}

std::optional<Refusal> Feed::accept(Yield& yield, Subscription& subscription) {
  // On a member that lags, the client's revision would look like that of another store, and the
  // reset would take its cache back in time.
  if (auto failure = store_.catch_up(yield)) return failure;
  if (auto refusal = store_.guard().check(subscription.access)) return refusal;
  if (!subscription.state && !subscription.since)
    subscription.since = store_.live().summary().revision;
  return check_room();
}

std::optional<Refusal> Feed::stream_or_rest(Yield& yield, const Subscription& subscription,
                                            const Send& send, watch::StreamId& open) {
  const Access& access = subscription.access;
  if (!open) {
    marks::may_stall(yield, "controller.stream_accepted");
    if (auto refusal = check_room()) return refusal;
  }
  for (std::optional<Revision> since = subscription.since;; since.reset()) {
    const bool begins = !open;
    if (begins) open = listen(access.space, namespaces::names_with(""));
    Sender sender(yield, *this, open, access, send);
    const bool has_gap = begins ? sender.run(since, subscription.state) : sender.go_on();
    if (yield.rests()) return std::nullopt;
    std::optional<Refusal> ended = std::move(listeners_.at(open).ended);
    close(std::exchange(open, {}));
    if (!has_gap) return ended;
    world_.trace.reached(kStreamReset);
  }
}

}  // namespace plumbline::controller
