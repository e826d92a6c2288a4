// The service Watch of etcd's v3 API. A watcher gets its events in the order of their revisions,
// each once and without a gap. They come from what this member has applied, so they may be late.
//
// Each stream has two tasks, which rest. One reads the requests. The other takes the next response
// from watch::Watches, or reads a page of the history for a watcher that lags, and sends it.

#include "nodes/etcd/watch/watch_service.h"

#include <algorithm>
#include <string>
#include <utility>

#include "network/http2/parts.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/range_response.h"
#include "nodes/etcd/response.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/fiber/read_in_room.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

constexpr std::int64_t kNoWatcher = -1;
// Enough for the streams that the smallest budget allows.
constexpr std::size_t kWatchersBytesMin = 32 << 20;

watch::Request from_wire(pb::WatchCreateRequest&& message) {
  watch::Request request;
  watch::Selection& selection = request.selection;
  selection.keys = {std::move(*message.mutable_key()), std::move(*message.mutable_range_end())};
  if (selection.keys.key.empty()) selection.keys.key.push_back('\0');  // the first key
  for (const int filter : message.filters()) {
    if (filter == pb::WatchCreateRequest::NOPUT) selection.puts = false;
    if (filter == pb::WatchCreateRequest::NODELETE) selection.deletes = false;
  }
  selection.previous = message.prev_kv();
  // The start is inclusive: a client resumes with the revision after the last one that it has seen.
  if (message.start_revision() > 0) {
    request.from = Revision(static_cast<std::uint64_t>(message.start_revision()));
  }
  request.has_negative_start = message.start_revision() < 0;
  if (message.end_revision() > 0) {
    request.end = Revision(static_cast<std::uint64_t>(message.end_revision()));
  }
  request.splits_revisions = message.fragment();
  request.progress = message.progress_notify();
  request.id = watch::WatcherId(message.watch_id());
  return request;
}

const char* text_of(watch::Response::Refusal refusal) {
  switch (refusal) {
    case watch::Response::Refusal::kNone: break;
    case watch::Response::Refusal::kEmptyRange: return "mvcc: watcher range is empty";
    case watch::Response::Refusal::kDuplicateId:
      return "mvcc: duplicate watch ID provided on the WatchStream";
    case watch::Response::Refusal::kTooManyWatchers:
      return "too many watchers for the memory of this member; cancel some, or raise "
             "--memory-mib-max";
    case watch::Response::Refusal::kNotPermitted:
      return "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
    case watch::Response::Refusal::kNegativeStart:
      return "etcdserver: mvcc: required revision has been compacted";
  }
  return "";
}

}  // namespace

WatchService::WatchService(World& world, replica::Group& group, LiveState& live, Executor& executor,
                           http2::Server& server, Duration progress_interval)
    : world_(world), group_(group), live_(live), executor_(executor), pages_(world, group) {
  if (const std::size_t budget = memory_of(world)->limit(); budget != 0)
    live.watches.limit_memory(std::max(budget / 4, kWatchersBytesMin));
  server.add("/etcdserverpb.Watch/Watch",
             [this](Yield& yield, http2::ServerCall call) { return serve(yield, call); });
  world_.tasks.spawn("watch.wake", [this](Yield& yield) { wake_streams(yield); });
  world_.tasks.spawn("watch.progress", [this, progress_interval](Yield& yield) {
    report_progress(yield, progress_interval);
  });
}

void WatchService::wake_streams(Yield& yield) {
  for (std::uint64_t accounts_revision = 0;;) {
    live_.watches_woken.wait(yield);
    live_.watches_woken.clear();
    if (!streams_.empty() && accounts_revision != accounts().state().revision) {
      accounts_revision = accounts().state().revision;
      for (const auto& [id, stream] : streams_) follow_accounts(*stream);
    }
    for (const watch::StreamId id : live_.watches.woken()) {
      const auto stream = streams_.find(id);
      if (stream != streams_.end()) stream->second->to_send.set();
    }
  }
}

void WatchService::report_progress(Yield& yield, Duration interval) {
  for (;;) {
    world_.tasks.sleep_until(yield, world_.clock.now() + interval);
    live_.watches.report_progress();
    live_.watches_woken.set();
  }
}

http2::GrpcStatus WatchService::serve(Yield& yield, http2::ServerCall& call) {
  // After a restart, the member may not have applied all that it had shown to clients before.
  const replica::Reply ready = executor_.catch_up_once(yield, call.deadline());
  if (ready.how != replica::Ended::kDone) return failure_of(ready);
  const auto stream = std::make_shared<Stream>();
  stream->id = live_.watches.open();
  stream->caller = decode_origin(origin_in(call.metadata())).caller;
  streams_.emplace(stream->id, stream);
  world_.tasks.spawn("watch.read", [this, call, stream](Yield& reader) mutable {
    read_requests(reader, call, *stream);
  });
  return call.continue_with([this, stream](Yield& own, http2::ServerCall& open) {
    while (!stream->status) {
      send_next(own, open, *stream);
      if (own.rests()) return http2::GrpcStatus();
      stream->sent.set();
    }
    streams_.erase(stream->id);
    live_.watches.close(stream->id);
    return *stream->status;
  });
}

void WatchService::read_requests(Yield& yield, http2::ServerCall& call, Stream& stream) {
  while (!stream.status) {
    // A client that sends requests and reads no responses must not make them pile up in memory.
    if (!live_.watches.takes_requests(stream.id)) return stream.sent.rest(yield);
    const std::optional<Bytes> message = call.read_or_rest(yield);
    // A client that has sent its last request still gets events.
    if (!message && (yield.rests() || call.rest_until_over(yield))) return;
    if (!message) return stream.end();
    pb::WatchRequest request;
    if (!request.ParseFromString(*message)) {
      return stream.end(http2::malformed_request());
    }
    if (request.has_create_request()) {
      create(yield, stream, from_wire(std::move(*request.mutable_create_request())));
    } else if (request.has_cancel_request()) {
      live_.watches.cancel(stream.id, watch::WatcherId(request.cancel_request().watch_id()));
    } else if (request.has_progress_request()) {
      live_.watches.request_progress(stream.id);
    }
    live_.watches_woken.set();
  }
}

void WatchService::create(Yield& yield, Stream& stream, watch::Request request) {
  // A member that lags may not know of a permission yet.
  if (!may_read(stream, request.selection.keys)) executor_.catch_up(yield, Instant::never());
  request.permitted = may_read(stream, request.selection.keys);
  if (!stream.status) live_.watches.create(stream.id, std::move(request));
}

const access::Accounts& WatchService::accounts() const { return machine_of(group_).accounts(); }

bool WatchService::may_read(const Stream& stream, const KeyRange& keys) const {
  return !accounts().check(stream.caller, access::Right::kRead, keys);
}

// Before each response, so that none has an event from after a revocation.
void WatchService::follow_accounts(Stream& stream) {
  const std::uint64_t revision = accounts().state().revision;
  if (std::exchange(stream.accounts_revision, revision) == revision) return;
  live_.watches.revoke(stream.id, [&](const KeyRange& keys) { return may_read(stream, keys); });
}

void WatchService::send_next(Yield& yield, http2::Call& call, Stream& stream) {
  marks::may_stall(yield, "watch.next_response");
  if (stream.status || call.rest_until_writable(yield)) return;
  follow_accounts(stream);
  SharedBytes events;
  watch::Watches::Next next =
      live_.watches.next(stream.id, [&](const watch::Reading& reading, const watch::Page& page) {
        events = pages_.encode(reading, page);
        return events != nullptr;
      });
  if (auto* response = std::get_if<watch::Response>(&next)) {
    count(stream, *response);
    events_ += std::exchange(response->events, {}).size();
    Bytes head = encode(*response);
    const bool is_shared = events && events->room;
    if (events && !is_shared) head += events->bytes;
    const bool sent = is_shared ? call.write_shared(yield, {shared(std::move(head)), events})
                                : call.write(yield, std::move(head));
    if (!sent) stream.end();
  } else if (const auto* reading = std::get_if<watch::Reading>(&next)) {
    send_history(yield, call, stream, *reading);
  } else {
    stream.to_send.rest(yield);
  }
}

void WatchService::send_history(Yield& yield, http2::Call& call, Stream& stream,
                                const watch::Reading& reading) {
  marks::may_stall(yield, "watch.history_needed");
  Result<std::vector<EventPages::Page>> pages = pages_.read_response(yield, reading);
  if (!pages) return end_by_damage(stream, pages.error());
  marks::may_stall(yield, "watch.history_read");
  const EventPages::Extent& last = *pages->back().extent;
  // Events that the watcher needs are gone. It is cancelled with the compacted revision, because
  // its client would not notice a gap. The events of that revision itself still exist.
  if (last.compacted) return live_.watches.compacted(last.compacted);
  // The read may have suspended, and a permission may have been revoked meanwhile.
  follow_accounts(stream);
  // The core needs only the revision of the last event.
  watch::Page read{.next = last.next};
  if (const Revision revision = pages->front().extent->last) read.events = {{.revision = revision}};
  const std::optional<watch::Response> response = live_.watches.finish(stream.id, std::move(read));
  if (response) send_pages(yield, call, stream, encode(*response), std::move(*pages));
}

// A revision may be larger than the memory, so its message leaves one page at a time.
void WatchService::send_pages(Yield& yield, http2::Call& call, Stream& stream, const Bytes& head,
                              std::vector<EventPages::Page> pages) {
  if (pages.size() == 1) {
    if (!call.write_shared(yield, {shared(head), std::move(pages.front().bytes)}))
      return stream.end();
    events_ += pages.front().extent->events;
    return;
  }
  std::uint64_t bytes = head.size();
  for (const EventPages::Page& page : pages) bytes += page.extent->bytes;
  if (bytes > kResponseBytesMax) {
    return stream.end(
        {http2::GrpcCode::kResourceExhausted,
         "the events of one revision have " + std::to_string(bytes) +
             because(why::kLargeResponse,
                     " bytes, too many for one message; watch with the option fragment")});
  }
  if (!http2::begin_long_message(yield, call, bytes) ||
      !http2::continue_long_message(yield, call, shared(head))) {
    return stream.end();
  }
  for (auto& [extent, events] : pages) {
    if (extent->bytes == 0) continue;
    if (!events) {
      marks::may_stall(yield, "watch.page_read_again");
      call.wait_until_writable(yield);
      // How far a page looks beyond its last event depends on the index, which has changed since.
      watch::Reading same = extent->reading;
      if (extent->next.revision > extent->last) same.until = extent->last;
      Result<EventPages::Page> again = pages_.read(yield, same);
      if (!again) return end_by_damage(stream, again.error());
      if (again->extent->bytes != extent->bytes || again->extent->events != extent->events) {
        return stream.end(
            {http2::GrpcCode::kUnavailable,
             because(why::kHistoryGone,
                     "the history was compacted while its events were sent; watch again")});
      }
      events = std::move(again->bytes);
    }
    if (!http2::continue_long_message(yield, call, std::move(events))) return stream.end();
    events_ += extent->events;
  }
}

void WatchService::end_by_damage(Stream& stream, const Error& error) {
  group_.report_damage(error);
  stream.end(
      {http2::GrpcCode::kUnavailable, because(why::kDiskFailed, "the history cannot be read")});
}

void WatchService::count(Stream& stream, const watch::Response& response) {
  using Kind = watch::Response::Kind;
  if (response.kind == Kind::kCreated) ++stream.watchers;
  if (response.kind == Kind::kCanceled || response.kind == Kind::kCompacted) --stream.watchers;
}

WatchService::Counts WatchService::counts() const {
  Counts counts{.streams = streams_.size(),
                .events = events_,
                .lagging_watchers = live_.watches.count_lagging()};
  for (const auto& [id, stream] : streams_) counts.watchers += stream->watchers;
  return counts;
}

Bytes WatchService::encode(const watch::Response& response) const {
  using Kind = watch::Response::Kind;
  pb::WatchResponse message;
  message.set_watch_id(response.watcher ? response.watcher->value : kNoWatcher);
  message.set_created(response.kind == Kind::kCreated || response.kind == Kind::kRefused);
  message.set_canceled(response.kind == Kind::kRefused || response.kind == Kind::kCanceled ||
                       response.kind == Kind::kCompacted);
  message.set_compact_revision(mvcc::number_of(response.compacted));
  message.set_cancel_reason(response.is_complete ? "the watch has reached its end revision"
                                                 : text_of(response.refusal));
  message.set_fragment(response.is_fragment);
  return header_at(group_, response.revision) + message.SerializeAsString();
}

}  // namespace plumbline::etcd
