#include "checker/mvcc/watches.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "checker/history/text.h"
#include "checker/mvcc/report.h"

namespace plumbline::checker::mvcc {
namespace {

using Found = std::optional<Report>;
using Kind = WatchResponse::Kind;
using Judge = Found (*)(const WatchCase&, const Watch&);

Report over_all(const WatchCase& watches, std::string_view property, Judge judge) {
  for (const Watch& watch : watches.journal.watches()) {
    Found found = judge(watches, watch);
    if (!found) continue;
    found->property = property;
    return std::move(*found);
  }
  return valid(property);
}

Report blame(const WatchCase& watches, const Watch& watch, std::string_view topic,
             std::int64_t revision, const std::string& what) {
  std::vector<std::uint32_t> witness = {watch.index};
  std::string by;
  if (const auto change = watches.journal.change_at(revision)) {
    witness.push_back(*change);
    by = "; " + who(watches.journal, *change) + " made " + at_revision(revision);
  }
  return finding(watches.journal, "", topic, std::move(witness),
                 who(watches.journal, watch.index) + " " + what + by);
}

std::string event_text(const Event& event) {
  const std::string key = to_text(Value(event.kv.key));
  return (event.is_delete() ? "the delete of " + key : "the put of " + key) + " at " +
         at_revision(event.revision());
}

// Calls visit(event, response) for each event in the order of its arrival, until it finds.
template <typename Visit>
Found for_events(const Watch& watch, const Visit& visit) {
  for (const WatchResponse& response : watch.responses) {
    for (const Event& event : response.events) {
      if (Found found = visit(event, response)) return found;
    }
  }
  return std::nullopt;
}

Found filter(const WatchCase& watches, const Watch& watch) {
  return for_events(watch, [&](const Event& event, const WatchResponse&) -> Found {
    if (watch.wants(event)) return std::nullopt;
    return blame(watches, watch, "watch-filter", event.revision(),
                 "reported " + event_text(event) + ", which its request excludes");
  });
}

Found ordered(const WatchCase& watches, const Watch& watch) {
  std::int64_t last = 0;
  return for_events(watch, [&](const Event& event, const WatchResponse&) -> Found {
    if (event.revision() < last) {
      return blame(watches, watch, "watch-reorder", event.revision(),
                   "reported " + event_text(event) + " after a change at " + at_revision(last));
    }
    last = event.revision();
    return std::nullopt;
  });
}

Found unique(const WatchCase& watches, const Watch& watch) {
  std::set<std::pair<std::int64_t, std::string_view>> told;
  return for_events(watch, [&](const Event& event, const WatchResponse&) -> Found {
    if (told.emplace(event.revision(), event.kv.key).second) return std::nullopt;
    return blame(watches, watch, "watch-duplicate", event.revision(),
                 "reported " + event_text(event) + " twice");
  });
}

Found atomic(const WatchCase& watches, const Watch& watch) {
  std::int64_t last = 0;
  bool open = false;  // The last response said that more of its revision follow.
  for (const WatchResponse& response : watch.responses) {
    if (response.events.empty()) continue;
    if (response.events.front().revision() == last && !open) {
      return blame(watches, watch, "watch-split", last,
                   "reported the changes of " + at_revision(last) +
                       " in two responses that are not marked as fragments");
    }
    last = response.events.back().revision();
    open = response.fragment;
  }
  return std::nullopt;
}

Found bookmarkable(const WatchCase& watches, const Watch& watch) {
  std::int64_t progress = 0;
  for (const WatchResponse& response : watch.responses) {
    for (const Event& event : response.events) {
      if (event.revision() > progress) continue;
      return blame(watches, watch, "watch-progress", event.revision(),
                   "reported " + event_text(event) +
                       " after it had reported that everything up to " + at_revision(progress) +
                       " was complete");
    }
    if (response.kind != Kind::kProgress) continue;
    if (response.revision < progress) {
      return blame(watches, watch, "watch-progress", 0,
                   "reported progress up to " + at_revision(progress) + " and later only up to " +
                       at_revision(response.revision));
    }
    progress = response.revision;
  }
  return std::nullopt;
}

// The last revision of which it was told all, by events or by word of progress.
std::int64_t told_up_to(const Watch& watch) {
  std::int64_t last = 0;
  for (const WatchResponse& response : watch.responses) {
    if (response.kind == Kind::kProgress) last = std::max(last, response.revision);
    if (response.events.empty()) continue;
    last = std::max(last, response.events.back().revision() - (response.fragment ? 1 : 0));
  }
  return last;
}

std::vector<Event> due(const WatchCase& watches, const Watch& watch, std::int64_t last) {
  std::vector<Event> events = watches.model->events(watch.keys, watch.first, last);
  std::erase_if(events, [&](const Event& event) { return !watch.wants(event); });
  return events;
}

Found start(const WatchCase& watches, const Watch& watch) {
  const std::int64_t first = watch.first;
  return for_events(watch, [&](const Event& event, const WatchResponse&) -> Found {
    if (event.revision() >= first) return std::nullopt;
    return blame(
        watches, watch, "watch-before-start", event.revision(),
        "reported " + event_text(event) + ", although it started at " + at_revision(first));
  });
}

Found resumable(const WatchCase& watches, const Watch& watch) {
  if (watches.model == nullptr || watch.first == 0) return std::nullopt;
  std::optional<Event> first;
  for_events(watch, [&](const Event& event, const WatchResponse&) -> Found {
    if (!first) first = event;
    return std::nullopt;
  });
  if (!first) return std::nullopt;
  const std::vector<Event> all = due(watches, watch, first->revision());
  if (all.empty() || all.front().revision() == first->revision()) return std::nullopt;
  return blame(watches, watch, "watch-gap", all.front().revision(),
               "started at " + at_revision(watch.first) + ", began with " + event_text(*first) +
                   " and left out " + event_text(all.front()));
}

Found is_create(const WatchCase& watches, const Watch& watch) {
  return for_events(watch, [&](const Event& event, const WatchResponse&) -> Found {
    if (event.is_delete()) return std::nullopt;
    const bool first = event.kv.version == 1;
    const bool created = event.kv.create_revision == event.kv.mod_revision;
    if (first == created) return std::nullopt;
    return blame(watches, watch, "watch-is-create", event.revision(),
                 "reported " + event_text(event) + ", but version " +
                     std::to_string(event.kv.version) + " contradicts its creation at " +
                     at_revision(event.kv.create_revision));
  });
}

bool before(const Event& a, const Event& b) {
  return std::pair(a.revision(), a.kv.key) < std::pair(b.revision(), b.kv.key);
}

// Within one revision the order is no matter.
std::vector<Event> received(const Watch& watch, std::int64_t first, std::int64_t last) {
  std::vector<Event> events;
  for (const WatchResponse& response : watch.responses) {
    for (const Event& event : response.events) {
      const bool counts =
          watch.wants(event) && event.revision() >= first && event.revision() <= last;
      if (counts) events.push_back(event);
    }
  }
  std::sort(events.begin(), events.end(), before);
  return events;
}

// The model may have placed changes of unknown outcome in another order than the store. Then
// versions and creations differ, although both orders explain all answers.
bool same_state(const WatchCase& watches, KeyValue expected, const KeyValue& told) {
  if (!watches.journal.unknown().empty()) {
    expected.version = told.version;
    expected.create_revision = told.create_revision;
  }
  return expected == told;
}

Found first_difference(const WatchCase& watches, const Watch& watch, const std::vector<Event>& all,
                       const std::vector<Event>& told) {
  auto want = all.begin();
  for (const Event& event : told) {
    if (want != all.end() && !before(event, *want) && before(*want, event)) {
      // Told again, or left out: what was told before cannot be due again.
      return blame(watches, watch, "watch-gap", want->revision(),
                   "did not report " + event_text(*want) + ", but reported " + event_text(event));
    }
    if (want == all.end() || before(event, *want)) {
      const bool again = want != all.begin() && !before(*(want - 1), event);
      if (again) continue;
      return blame(watches, watch, "watch-invented", event.revision(),
                   "reported " + event_text(event) + ", which never happened");
    }
    const bool deletes = want->is_delete() && event.is_delete();
    if (!deletes && !same_state(watches, want->kv, event.kv)) {
      return blame(watches, watch, "watch-wrong-event", event.revision(),
                   "reported " + text_of(event.kv) + " instead of " + text_of(want->kv));
    }
    ++want;
  }
  if (want == all.end()) return std::nullopt;
  return blame(watches, watch, "watch-gap", want->revision(),
               "reported everything up to " + at_revision(told_up_to(watch)) + ", but not " +
                   event_text(*want));
}

Found reliable(const WatchCase& watches, const Watch& watch) {
  const std::int64_t first = watch.first;
  if (watches.model == nullptr || first == 0) return std::nullopt;
  const std::int64_t last = told_up_to(watch);
  return first_difference(watches, watch, due(watches, watch, last), received(watch, first, last));
}

// A compaction at the revision of an event, or a later one, removes the state before the event.
bool may_lack_previous(const Journal& journal, const Event& event, std::int64_t arrived) {
  // The model may have placed an unknown put where the store has executed an unknown delete.
  const bool may_be_new = event.kv.version == 1 && !journal.unknown().empty();
  return std::ranges::any_of(journal.compactions(), [&](const Compaction& compaction) {
    return may_be_new || (compaction.revision >= event.revision() &&
                          journal.operation(compaction.index).invoked_at <= arrived);
  });
}

Found previous_by_model(const WatchCase& watches, const Watch& watch) {
  return for_events(watch, [&](const Event& event, const WatchResponse& response) -> Found {
    if (!watch.prev_kv) return std::nullopt;
    const auto expected = watches.model->at(event.kv.key, event.revision() - 1);
    if (expected == event.previous) return std::nullopt;
    const bool both = expected && event.previous;
    if (both && same_state(watches, *expected, *event.previous)) return std::nullopt;
    if (!event.previous && may_lack_previous(watches.journal, event, response.at))
      return std::nullopt;
    return blame(watches, watch, "watch-previous", event.revision(),
                 "reported " + event_text(event) + " with " +
                     (event.previous ? text_of(*event.previous) : std::string("nothing")) +
                     " as the previous state instead of " +
                     (expected ? text_of(*expected) : std::string("nothing")));
  });
}

Found previous_by_itself(const WatchCase& watches, const Watch& watch) {
  std::map<std::string_view, const Event*> last;
  return for_events(watch, [&](const Event& event, const WatchResponse&) -> Found {
    const Event*& known = last[event.kv.key];
    const Event* before = std::exchange(known, &event);
    if (before == nullptr || !event.previous || watch.no_puts || watch.no_deletes) {
      return std::nullopt;
    }
    if (before->kv == *event.previous) return std::nullopt;
    return blame(watches, watch, "watch-previous", event.revision(),
                 "reported " + event_text(event) + " with " + text_of(*event.previous) +
                     " as the previous state, but its last event for this key was " +
                     event_text(*before));
  });
}

Found previous(const WatchCase& watches, const Watch& watch) {
  return watches.model != nullptr ? previous_by_model(watches, watch)
                                  : previous_by_itself(watches, watch);
}

Found real_time(const WatchCase& watches, const Watch& watch) {
  return for_events(watch, [&](const Event& event, const WatchResponse& response) -> Found {
    const auto change = watches.journal.change_at(event.revision());
    if (!change) return std::nullopt;
    const std::int64_t called = watches.journal.operation(*change).invoked_at;
    if (response.at >= called) return std::nullopt;
    const TimeText time{response.at, called};
    return blame(watches, watch, "watch-real-time", event.revision(),
                 "reported " + event_text(event) + " at " + time(response.at) +
                     ", although that change was called only at " + time(called));
  });
}

Found told_falsely_compacted(const WatchCase& watches, const Watch& watch) {
  for (const WatchResponse& response : watch.responses) {
    if (response.kind != Kind::kCompacted) continue;
    const std::int64_t waiting_for = std::max(watch.first, told_up_to(watch) + 1);
    const auto& all = watches.journal.compactions();
    const bool asked = std::any_of(all.begin(), all.end(), [&](const Compaction& compaction) {
      return compaction.revision == response.revision &&
             watches.journal.operation(compaction.index).invoked_at <= response.at;
    });
    if (asked && waiting_for < response.revision) continue;
    return blame(watches, watch, "watch-false-compacted", 0,
                 "waited for " + at_revision(waiting_for) +
                     " and received the answer that all revisions below " +
                     at_revision(response.revision) + " are compacted, " +
                     (asked ? "although the revision that it waits for is not"
                            : "although no client had called such a compaction"));
  }
  return std::nullopt;
}

// Another member may not know of the compaction yet.
bool may_lag(const Operation& watch, const Operation& compaction) {
  return !watch.server().empty() && !compaction.server().empty() &&
         watch.server() != compaction.server();
}

Found compacted(const WatchCase& watches, const Watch& watch) {
  if (Found found = told_falsely_compacted(watches, watch)) return found;
  const bool told = std::any_of(watch.responses.begin(), watch.responses.end(), [](const auto& r) {
    return r.kind == Kind::kCompacted || r.kind == Kind::kCanceled;
  });
  if (told || watch.start == 0 || told_up_to(watch) == 0) return std::nullopt;
  const Operation& opened = watches.journal.operation(watch.index);
  for (const Compaction& compaction : watches.journal.compactions()) {
    const Operation& asked = watches.journal.operation(compaction.index);
    const bool before = asked.returned_at < opened.invoked_at && !may_lag(opened, asked);
    if (!compaction.certain || !before || compaction.revision <= watch.start) continue;
    Report report =
        blame(watches, watch, "watch-below-compaction", 0,
              "started at " + at_revision(watch.start) + " and received events, although " +
                  who(watches.journal, compaction.index) + " had returned before");
    report.witness.push_back(compaction.index);
    std::sort(report.witness.begin(), report.witness.end());
    return report;
  }
  return std::nullopt;
}

Found fragments(const WatchCase& watches, const Watch& watch) {
  const WatchResponse* open = nullptr;
  for (const WatchResponse& response : watch.responses) {
    if (response.kind != Kind::kEvents) continue;
    if (response.fragment && !watch.fragment) {
      return blame(watches, watch, "watch-fragment", response.revision,
                   "received fragments, which its request excludes");
    }
    if (open != nullptr && !open->events.empty() && !response.events.empty() &&
        open->events.back().revision() > response.events.front().revision()) {
      return blame(watches, watch, "watch-fragment", open->events.back().revision(),
                   "received a fragment that announced more of " +
                       at_revision(open->events.back().revision()) +
                       ", but an older change followed");
    }
    open = response.fragment ? &response : nullptr;
  }
  return std::nullopt;
}

Found catches_up(const WatchCase& watches, const Watch& watch) {
  const MvccOptions& options = watches.options;
  if (watches.model == nullptr || options.quiet_from == kNever) return std::nullopt;
  if (options.disturbed.contains(watches.journal.operation(watch.index).server().str()))
    return std::nullopt;
  const std::int64_t began = watches.journal.operation(watch.index).invoked_at;
  const std::int64_t ended = watches.journal.operation(watch.index).returned_at;
  const bool closed = std::any_of(
      watch.responses.begin(), watch.responses.end(),
      [](const auto& r) { return r.kind == Kind::kCompacted || r.kind == Kind::kCanceled; });
  if (closed || watch.first == 0 || ended < options.quiet_from) return std::nullopt;
  const std::int64_t told = told_up_to(watch);
  for (const Event& event : due(watches, watch, watches.model->revision())) {
    if (event.revision() <= told) continue;
    const std::int64_t known = watches.journal.known_by(event.revision());
    const std::int64_t from = std::max({known, options.quiet_from, began});
    if (known == kNever || from > ended - options.catch_up_ns) continue;
    const TimeText time{known, ended};
    return blame(watches, watch, "watch-lags", event.revision(),
                 "had not reported " + event_text(event) + " by " + time(ended) +
                     ", although it was known at " + time(known));
  }
  return std::nullopt;
}

}  // namespace

std::vector<Report> check_watches(const WatchCase& watches) {
  return {
      // Events are of keys and kinds that were asked for.
      over_all(watches, "watch-filter", filter),
      // The revisions of events never go back.
      over_all(watches, "watch-ordered", ordered),
      // No change is told twice.
      over_all(watches, "watch-unique", unique),
      // The changes of one revision come in one response, or in fragments that say so.
      over_all(watches, "watch-atomic", atomic),
      // After word of progress up to a revision no event comes of that revision or below, and
      // progress itself does not go back.
      over_all(watches, "watch-bookmarkable", bookmarkable),
      // Nothing is told of a revision before the one asked for, which may lie in the future.
      over_all(watches, "watch-start", start),
      // The first event is the first change that matches from the revision asked for on.
      over_all(watches, "watch-resumable", resumable),
      // A change that makes a key has version 1, and no other has.
      over_all(watches, "watch-is-create", is_create),
      // From the start to the last revision told, the events are all changes that match and no
      // others.
      over_all(watches, "watch-reliable", reliable),
      // The previous value is what the key held before.
      over_all(watches, "watch-previous-value", previous),
      // No event arrives before its change was called.
      over_all(watches, "watch-real-time", real_time),
      // A watch from a revision that was compacted away is told so, and no other is.
      over_all(watches, "watch-compacted", compacted),
      // Fragments only where they were asked for, and each is followed by the rest of its revision.
      over_all(watches, "watch-fragments", fragments),
      // A watch that outlasts the time from which nothing disturbs the store is told everything.
      over_all(watches, "watch-catches-up", catches_up),
  };
}

}  // namespace plumbline::checker::mvcc
