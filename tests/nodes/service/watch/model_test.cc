// Random changes and clients, against what each watcher must get by the whole history.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/service/watch/watches.h"
#include "tests/nodes/service/watch/store.h"

namespace plumbline::watch::testing {
namespace {

using Kind = Response::Kind;

rc::Gen<Bytes> key() { return rc::gen::elementOf(std::vector<Bytes>{"a", "b", "c", "d", "e"}); }
bool rarely() { return *rc::gen::inRange(0, 8) == 0; }

Selection draw_selection() {
  Selection selection{.keys = {*key(), {}}};
  const int kind = *rc::gen::inRange(0, 3);
  if (kind == 1) selection.keys.end = Bytes(1, '\0');
  if (kind == 2) selection.keys.end = selection.keys.key + *key();
  selection.puts = !rarely();
  selection.deletes = !rarely();
  selection.previous = rarely();
  return selection;
}

// A client that checks what it gets.
class Client {
 public:
  Client(Store& store, Watches& watches)
      : store_(store), watches_(watches), stream_(watches.open()) {}

  void create() {
    Request request{.selection = draw_selection()};
    request.splits_revisions = *rc::gen::arbitrary<bool>();
    request.progress = *rc::gen::arbitrary<bool>();
    if (*rc::gen::arbitrary<bool>()) {
      request.from = Revision(*rc::gen::inRange<std::uint64_t>(1, store_.revision.value + 4));
    }
    if (*rc::gen::inRange(0, 3) == 0)
      request.end = Revision(*rc::gen::inRange<std::uint64_t>(1, store_.revision.value + 8));
    const Revision from = request.from.value_or(store_.revision.next());
    created_.push_back({request, {from, 0}, store_.compacted});
    watches_.create(stream_, request);
  }
  void cancel() {
    if (watchers_.empty()) return;
    const WatcherId id = watchers_.begin()->first;
    watches_.cancel(stream_, id);
    canceled_.insert(id);
    if (fragment_of_ == id) fragment_of_.reset();
  }
  void ask_progress() { watches_.request_progress(stream_); }

  // False: there is nothing to do.
  bool take_one(bool disturb_reading = false) {
    Watches::Next next = watches_.next(stream_);
    if (next.index() == 0) return false;
    if (auto* response = std::get_if<Response>(&next)) {
      check(*response);
    } else {
      const auto& reading = std::get<Reading>(next);
      if (disturb_reading && rarely()) cancel();
      if (disturb_reading && rarely()) store_.compacted = store_.revision;
      watches_.compacted(store_.compacted);
      if (reading.from.revision < store_.compacted) return true;
      if (const auto response = watches_.finish(stream_, store_.read(reading))) check(*response);
    }
    return true;
  }
  void drain() {
    while (take_one()) {
    }
    for (const auto& [id, watcher] : watchers_)
      RC_ASSERT(!next_event(watcher) && !has_ended(watcher));
  }
  void close() { watches_.close(stream_); }

 private:
  struct Watcher {
    Request request;
    Position next;  // what it has not seen yet
    Revision compacted;
  };

  bool has_ended(const Watcher& watcher) const {
    return watcher.request.end && *watcher.request.end <= store_.revision.next();
  }

  // The first event that the watcher has not seen, and its position.
  std::optional<std::pair<Event, Position>> next_event(const Watcher& watcher) const {
    Position at;
    for (const Event& event : store_.history) {
      if (watcher.request.end && event.revision >= *watcher.request.end) break;
      at = event.revision == at.revision ? Position{at.revision, at.sub + 1}
                                         : Position{event.revision, 0};
      const Selection& selection = watcher.request.selection;
      if (at < watcher.next || !selection.selects(event.key.view(), event.deleted)) continue;
      Event expected = event;
      if (!selection.previous) expected.previous = Blob();
      return std::pair(expected, at);
    }
    return std::nullopt;
  }

  void check(const Response& response) {
    RC_ASSERT(response.revision <= store_.revision);
    if (fragment_of_) {
      RC_ASSERT(response.watcher == fragment_of_);
      RC_ASSERT(response.kind == Kind::kEvents || response.kind == Kind::kCompacted);
      fragment_of_.reset();
    }
    switch (response.kind) {
      case Kind::kRefused: RC_ASSERT(response.refusal == Response::Refusal::kEmptyRange); break;
      case Kind::kCreated:
        RC_ASSERT(!watchers_.contains(*response.watcher));
        watchers_.emplace(*response.watcher, created_.front());
        break;
      case Kind::kCanceled:
        RC_ASSERT(may_be_canceled(response));
        watchers_.erase(*response.watcher);
        return;
      case Kind::kCompacted:
        RC_ASSERT(watchers_.at(*response.watcher).next.revision < response.compacted);
        RC_ASSERT(response.compacted <= store_.compacted);
        watchers_.erase(*response.watcher);
        return;
      case Kind::kEvents: check_events(response); return;
      case Kind::kProgress:
        for (const auto& [id, watcher] : watchers_) {
          if (response.watcher.value_or(id) != id) continue;
          check_promise(watcher, response.revision);
          RC_ASSERT(response.revision.next() >= watcher.next.revision);
        }
        return;
    }
    created_.erase(created_.begin());
  }

  bool may_be_canceled(const Response& response) const {
    if (!response.is_complete) return canceled_.contains(*response.watcher);
    const Watcher& watcher = watchers_.at(*response.watcher);
    return has_ended(watcher) && !next_event(watcher);
  }

  void check_events(const Response& response) {
    RC_ASSERT(!canceled_.contains(*response.watcher));
    Watcher& watcher = watchers_.at(*response.watcher);
    RC_ASSERT(watcher.next.revision >= watcher.compacted);
    RC_ASSERT(!response.events.empty());
    for (const Event& event : response.events) {
      const auto expected = next_event(watcher);
      RC_ASSERT(expected && event == expected->first);
      watcher.next = {expected->second.revision, expected->second.sub + 1};
    }
    const auto after = next_event(watcher);
    const bool is_whole = !after || after->first.revision != response.events.back().revision;
    RC_ASSERT(response.is_fragment == !is_whole);
    RC_ASSERT(is_whole || watcher.request.splits_revisions);
    if (response.is_fragment) {
      fragment_of_ = response.watcher;
    } else {
      check_promise(watcher, response.revision);
    }
  }

  void check_promise(const Watcher& watcher, Revision up_to) const {
    const auto missing = next_event(watcher);
    if (missing) RC_ASSERT(missing->first.revision > up_to);
  }

  Store& store_;
  Watches& watches_;
  StreamId stream_;
  std::vector<Watcher> created_;  // not answered yet
  std::map<WatcherId, Watcher> watchers_;
  std::set<WatcherId> canceled_;
  std::optional<WatcherId> fragment_of_;
};

// R-etcd-15: all events, in their order, each once; those of one revision together. R-etcd-16: an
// explicit error below the compaction. R-etcd-17: what progress promises.
RC_GTEST_PROP(WatchModel, EachWatcherGetsWhatItSelects, ()) {
  Store store;
  Watches watches({.shared_bytes = 1200, .response_bytes = 400}, store.revision);
  std::array<Client, 2> clients = {Client(store, watches), Client(store, watches)};
  for (int left = *rc::gen::inRange(0, 120); left > 0; --left) {
    Client& client = clients[*rc::gen::inRange<std::size_t>(0, clients.size())];
    const int event = *rc::gen::inRange(0, 20);
    if (event < 8) {
      std::vector<std::string> words(*rc::gen::inRange<std::size_t>(1, 6));
      for (std::string& word : words) word = (rarely() ? "-" : "") + *key();
      std::vector<Event> events = store.change(words);
      if (rarely()) {
        watches.changed_up_to(store.revision);
      } else {
        watches.changed(std::move(events));
      }
    } else if (event < 11) {
      client.create();
    } else if (event == 11 && rarely()) {
      store.compacted = std::max(
          store.compacted, Revision(*rc::gen::inRange<std::uint64_t>(1, store.revision.value + 1)));
      watches.compacted(store.compacted);
    } else if (event == 12) {
      client.cancel();
    } else if (event == 13) {
      client.ask_progress();
    } else if (event == 14) {
      watches.report_progress();
    } else {
      client.take_one(true);
    }
  }
  for (Client& client : clients) client.drain();
  for (Client& client : clients) client.close();
  RC_ASSERT(!watches.has_watchers());
}

// A stream whose client reads nothing is woken once, and again when all was taken.
TEST(Watches, StreamIsWokenOnceForAllThatHappens) {
  Store store;
  Watches watches({}, store.revision);
  const StreamId stream = watches.open();
  EXPECT_EQ(watches.next(stream).index(), 0);
  watches.create(stream, {.selection = {.keys = {"a", {}}}});
  watches.changed(store.change({"a"}));
  watches.changed(store.change({"a"}));
  EXPECT_EQ(watches.woken(), std::vector{stream});
  EXPECT_EQ(std::get<Response>(watches.next(stream)).kind, Kind::kCreated);
  EXPECT_EQ(std::get<Response>(watches.next(stream)).events.size(), 2);
  EXPECT_EQ(watches.next(stream).index(), 0);
  EXPECT_TRUE(watches.woken().empty());
}

TEST(Watches, ClientThatReadsNoAnswersMustStopAsking) {
  Watches watches({.stream_bytes = 1 << 20}, Revision(1));
  const StreamId stream = watches.open();
  for (std::size_t i = 0; i < Watches::kAnswersMax; ++i) {
    ASSERT_TRUE(watches.takes_requests(stream));
    watches.create(stream, {.selection = {.keys = {"a", {}}}});
  }
  EXPECT_FALSE(watches.takes_requests(stream));
  watches.next(stream);
  EXPECT_TRUE(watches.takes_requests(stream));
}

RC_GTEST_PROP(RangeIndex, FindsTheRangesThatContainAKey, ()) {
  RangeIndex index;
  std::map<std::uint64_t, KeyRange> ranges;
  for (std::uint64_t member = 1, last = *rc::gen::inRange(0, 60); member < last; ++member) {
    const KeyRange range = draw_selection().keys;
    index.add(range, member);
    ranges.emplace(member, range);
    if (*rc::gen::inRange(0, 3) == 0) {
      const auto removed =
          std::next(ranges.begin(), *rc::gen::inRange(0, static_cast<int>(ranges.size())));
      index.remove(removed->second, removed->first);
      ranges.erase(removed);
    }
    const Bytes sought = *key();
    std::vector<std::uint64_t> expected;
    for (const auto& [one, keys] : ranges) {
      if (keys.contains(sought)) expected.push_back(one);
    }
    std::vector<std::uint64_t> found;
    index.find(sought, [&](std::uint64_t one) { found.push_back(one); });
    std::sort(found.begin(), found.end());
    RC_ASSERT(found == expected);
  }
}

}  // namespace
}  // namespace plumbline::watch::testing
