#include "nodes/service/watch/watches.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::watch {
namespace {

constexpr std::size_t kWatcherBytes = 64;  // besides its range

std::size_t bytes_of(const KeyRange& keys) {
  return kWatcherBytes + keys.key.size() + keys.end.size();
}

// The watcher and the index each have the range, and a watcher is in several trees.
std::size_t memory_for(const KeyRange& keys) { return 384 + 2 * bytes_of(keys); }

}  // namespace

Watches::Watches(const Options& options, Revision revision)
    : options_(options), recent_(options.shared_bytes) {
  recent_.restart_after(revision);
}

void Watches::changed(std::vector<Event> events) {
  for (const Event& event : events) {
    ranges_.find(event.key.view(), [&](Number number) { note(number, event); });
  }
  recent_.add(std::move(events));
  wake_held_back();
  wake_ending();
}

void Watches::note(Number number, const Event& event) {
  Watcher& watcher = watchers_.at(number);
  const bool wanted = event.deleted ? watcher.selection.deletes : watcher.selection.puts;
  if (!wanted || event.revision < watcher.from.revision) return;
  if (event.revision > watcher.last) return;
  if (watcher.is_up_to_date()) {
    watcher.from = {event.revision, 0};
    Stream& stream = streams_.at(watcher.stream);
    stream.behind.insert(number);
    wake(watcher.stream, stream);
  }
  watcher.until = event.revision;
}

void Watches::changed_up_to(Revision revision) {
  changed_up_to(revision, {KeyRange{"", Bytes(1, '\0')}});
}

void Watches::changed_up_to(Revision revision, const std::vector<KeyRange>& keys) {
  for (auto& [number, watcher] : watchers_) {
    const KeyRange& own = watcher.selection.keys;
    const auto later = std::ranges::upper_bound(keys, own.key, {}, &KeyRange::key);
    const bool overlaps = (later != keys.begin() && std::prev(later)->contains(own.key)) ||
                          (later != keys.end() && own.contains(later->key));
    if (!overlaps) continue;
    if (watcher.is_up_to_date()) {
      watcher.from = std::max(watcher.from, Position{recent_.last().next(), 0});
      if (watcher.from.revision > revision) continue;
      Stream& stream = streams_.at(watcher.stream);
      stream.behind.insert(number);
      wake(watcher.stream, stream);
    }
    watcher.until = std::min(revision, watcher.last);
  }
  recent_.restart_after(revision);
  wake_held_back();
  wake_ending();
}

void Watches::wake_ending() {
  while (!endings_.empty() && endings_.begin()->first <= recent_.last()) {
    const Number number = endings_.extract(endings_.begin()).value().second;
    const StreamId id = watchers_.at(number).stream;
    streams_.at(id).behind.insert(number);
    wake(id, streams_.at(id));
  }
}

std::size_t Watches::count_lagging() const {
  std::size_t count = 0;
  for (const auto& [id, stream] : streams_) count += stream.behind.size();
  return count;
}

void Watches::compacted(Revision revision) { compacted_ = std::max(compacted_, revision); }

StreamId Watches::open() {
  last_stream_ = last_stream_.next();
  streams_.emplace(last_stream_, Stream());
  return last_stream_;
}

void Watches::close(StreamId id) {
  Stream& stream = streams_.at(id);
  while (!stream.watchers.empty()) remove(stream, stream.watchers.begin()->second);
  streams_.erase(id);
  held_back_.erase(id);
}

bool Watches::takes_requests(StreamId stream) const {
  return streams_.at(stream).answers.size() < kAnswersMax;
}

Response::Refusal Watches::refusal_of(const Stream& stream, const Request& request) const {
  if (request.has_negative_start) return Response::Refusal::kNegativeStart;
  if (!request.permitted) return Response::Refusal::kNotPermitted;
  const KeyRange& keys = request.selection.keys;
  if (!keys.single() && !keys.endless() && keys.end <= keys.key) {
    return Response::Refusal::kEmptyRange;
  }
  if (request.id && stream.watchers.contains(request.id)) return Response::Refusal::kDuplicateId;
  if (stream.range_bytes + bytes_of(keys) > options_.stream_bytes ||
      memory_ + memory_for(keys) > memory_max_) {
    return Response::Refusal::kTooManyWatchers;
  }
  return Response::Refusal::kNone;
}

void Watches::create(StreamId stream_id, Request request) {
  Stream& stream = streams_.at(stream_id);
  wake(stream_id, stream);
  Response answer{.kind = Response::Kind::kCreated, .revision = recent_.last()};
  answer.refusal = refusal_of(stream, request);
  if (answer.refusal != Response::Refusal::kNone) {
    answer.kind = Response::Kind::kRefused;
    stream.answers.push_back(std::move(answer));
    return;
  }
  if (!request.id) {
    while (stream.watchers.contains(stream.next_id)) stream.next_id = stream.next_id.next();
    request.id = stream.next_id;
    stream.next_id = stream.next_id.next();
  }
  answer.watcher = request.id;
  stream.answers.push_back(answer);
  const Revision from = request.from.value_or(recent_.last().next());
  if (from < compacted_) {
    answer.kind = Response::Kind::kCompacted;
    answer.compacted = compacted_;
    stream.answers.push_back(std::move(answer));
    return;
  }
  const Number number = ++last_watcher_;
  stream.watchers.emplace(request.id, number);
  memory_ += memory_for(request.selection.keys);
  stream.range_bytes += bytes_of(request.selection.keys);
  ranges_.add(request.selection.keys, number);
  if (from <= recent_.last()) stream.behind.insert(number);
  if (from > recent_.last().next()) stream.ahead.insert(number);
  const Revision last = request.end ? request.end->previous() : Revision(UINT64_MAX);
  watchers_.emplace(number, Watcher{.stream = stream_id,
                                    .id = request.id,
                                    .selection = std::move(request.selection),
                                    .splits_revisions = request.splits_revisions,
                                    .progress = request.progress,
                                    .from = {from, 0},
                                    .until = std::min(recent_.last(), last),
                                    .last = last});
  if (request.end) endings_.emplace(last, number);
  wake_ending();
}

void Watches::cancel(StreamId stream_id, WatcherId id) {
  Stream& stream = streams_.at(stream_id);
  const auto found = stream.watchers.find(id);
  if (found == stream.watchers.end()) return;
  remove(stream, found->second);
  stream.answers.push_back(
      {.kind = Response::Kind::kCanceled, .watcher = id, .revision = recent_.last()});
  wake(stream_id, stream);
}

void Watches::revoke(StreamId id, const std::function<bool(const KeyRange&)>& is_permitted) {
  Stream& stream = streams_.at(id);
  std::vector<WatcherId> revoked;
  for (const auto& [watcher, number] : stream.watchers) {
    if (!is_permitted(watchers_.at(number).selection.keys)) revoked.push_back(watcher);
  }
  for (const WatcherId watcher : revoked) {
    cancel(id, watcher);
    stream.answers.back().refusal = Response::Refusal::kNotPermitted;
  }
}

void Watches::remove(Stream& stream, Number number) {
  const auto found = watchers_.find(number);
  const Watcher& watcher = found->second;
  ranges_.remove(watcher.selection.keys, number);
  memory_ -= memory_for(watcher.selection.keys);
  stream.range_bytes -= bytes_of(watcher.selection.keys);
  stream.watchers.erase(watcher.id);
  PLUMB_ASSERT(!stream.watchers.empty() || stream.range_bytes == 0);
  stream.behind.erase(number);
  stream.for_progress.erase(number);
  stream.ahead.erase(number);
  endings_.erase({watcher.last, number});
  if (stream.unfinished == number) stream.unfinished = 0;
  if (stream.reading == number) stream.reading = 0;
  watchers_.erase(found);
}

void Watches::request_progress(StreamId id) {
  Stream& stream = streams_.at(id);
  stream.wants_progress = true;
  wake(id, stream);
}

void Watches::report_progress() {
  for (auto& [number, watcher] : watchers_) {
    if (!watcher.progress) continue;
    if (std::exchange(watcher.was_silent, true)) {
      Stream& stream = streams_.at(watcher.stream);
      stream.for_progress.insert(number);
      wake(watcher.stream, stream);
    }
  }
}

void Watches::wake(StreamId id, Stream& stream) {
  if (std::exchange(stream.waits, false)) woken_.push_back(id);
}

Watches::Next Watches::next(StreamId id) { return next(id, nullptr); }

Watches::Next Watches::next(StreamId id, const HasRoom& has_room) {
  Stream& stream = streams_.at(id);
  // Nothing may come between the fragments of a revision.
  while (stream.unfinished != 0) {
    Next next = serve(stream, stream.unfinished, has_room);
    if (next.index() != 0) return next;
  }
  if (!stream.answers.empty()) {
    Response answer = std::move(stream.answers.front());
    stream.answers.pop_front();
    return answer;
  }
  if (auto progress = next_progress(stream)) return *std::move(progress);
  while (!stream.behind.empty()) {
    auto turn = stream.behind.upper_bound(stream.last_served);
    if (turn == stream.behind.end()) turn = stream.behind.begin();
    stream.last_served = *turn;
    Next next = serve(stream, stream.last_served, has_room);
    if (next.index() != 0) return next;
  }
  if (stream.wants_progress && !holds_back_progress(id, stream)) {
    stream.wants_progress = false;
    return Response{.kind = Response::Kind::kProgress, .revision = recent_.last()};
  }
  stream.waits = true;
  return {};
}

bool Watches::starts_in_future(Number number) const {
  return watchers_.at(number).from.revision > recent_.last().next();
}

bool Watches::holds_back_progress(StreamId id, Stream& stream) {
  while (!stream.ahead.empty() && !starts_in_future(*stream.ahead.begin()))
    stream.ahead.erase(stream.ahead.begin());
  if (stream.ahead.empty()) return false;
  held_back_.insert(id);
  return true;
}

void Watches::wake_held_back() {
  for (const StreamId id : std::exchange(held_back_, {})) wake(id, streams_.at(id));
}

std::optional<Response> Watches::next_progress(Stream& stream) {
  while (!stream.for_progress.empty()) {
    const Number number = stream.for_progress.extract(stream.for_progress.begin()).value();
    const Watcher& watcher = watchers_.at(number);
    if (!watcher.is_up_to_date() || starts_in_future(number)) continue;
    if (is_ending(watcher)) continue;
    return Response{
        .kind = Response::Kind::kProgress, .watcher = watcher.id, .revision = recent_.last()};
  }
  return std::nullopt;
}

Watches::Next Watches::serve(Stream& stream, Number number, const HasRoom& has_room) {
  const Watcher& watcher = watchers_.at(number);
  if (is_ending(watcher) && watcher.is_up_to_date()) {
    Response ended{.kind = Response::Kind::kCanceled,
                   .watcher = watcher.id,
                   .revision = recent_.last(),
                   .is_complete = true};
    remove(stream, number);
    return ended;
  }
  Reading reading{.selection = watcher.selection,
                  .from = watcher.from,
                  .until = watcher.until,
                  .bytes = options_.response_bytes,
                  .splits_revisions = watcher.splits_revisions};
  if (watcher.from.revision >= recent_.first()) {
    Page page = recent_.read(reading);
    if (!has_room || page.events.empty() || has_room(reading, page)) {
      auto response = deliver(stream, number, std::move(page));
      return response ? Next(*std::move(response)) : Next();
    }
  }
  if (watcher.from.revision < compacted_) {
    Response response{.kind = Response::Kind::kCompacted,
                      .watcher = watcher.id,
                      .revision = recent_.last(),
                      .compacted = compacted_};
    remove(stream, number);
    return response;
  }
  stream.reading = number;
  return reading;
}

std::optional<Response> Watches::finish(StreamId id, Page page) {
  Stream& stream = streams_.at(id);
  const Number number = std::exchange(stream.reading, 0);
  if (number == 0) return std::nullopt;  // it was canceled
  return deliver(stream, number, std::move(page));
}

std::optional<Response> Watches::deliver(Stream& stream, Number number, Page page) {
  Watcher& watcher = watchers_.at(number);
  watcher.from = page.next;
  const bool is_fragment = page.ends_within_revision();
  stream.unfinished = is_fragment ? number : 0;
  if (watcher.is_up_to_date() && !is_ending(watcher)) stream.behind.erase(number);
  if (page.events.empty()) return std::nullopt;
  watcher.was_silent = false;
  Response response{.watcher = watcher.id, .is_fragment = is_fragment};
  response.revision = watcher.is_up_to_date()
                          ? std::min(recent_.last(), watcher.last)
                          : std::max(page.next.revision.previous(), page.events.back().revision);
  response.events = std::move(page.events);
  return response;
}

}  // namespace plumbline::watch
