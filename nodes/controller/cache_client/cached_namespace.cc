#include "nodes/controller/cache_client/cached_namespace.h"

#include <algorithm>
#include <utility>

#include "network/http1/store_header.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/percent.h"
#include "nodes/controller/cache_client/stream_reader.h"

namespace plumbline::client {
namespace {

// The controller closes the connection during a longer body, which would leave the outcome unknown.
constexpr std::size_t kBodyBytesMax = 8u << 20;
constexpr int kNoToken = 401;
constexpr int kNoRight = 403;
constexpr int kNotFound = 404;
constexpr const char* kMalformed = "the answer is malformed; check that the server is a controller";

// ETag: "12"
std::optional<Revision> revision_of(const http1::Reply& reply) {
  const BytesView tag = reply.header("etag");
  if (tag.size() < 2 || tag.front() != '"' || tag.back() != '"') return std::nullopt;
  const auto number = parse_number<std::uint64_t>(tag.substr(1, tag.size() - 2));
  return number ? std::optional(Revision(*number)) : std::nullopt;
}

NamespaceOutcome failure_of(const ControllerAnswer& answer) {
  return {answer.ending, answer.problem()};
}

NamespaceOutcome outcome_of_write(const ControllerAnswer& answer) {
  if (answer.ending != Ending::kOk) return failure_of(answer);
  const std::optional<Revision> revision = revision_of(answer.reply);
  if (!revision) return {Ending::kUnknown, kMalformed};
  return {.revision = *revision};
}

NamespaceOutcome outcome_of_read(cache::Change key) {
  return {.value = std::move(key.value), .revision = key.revision};
}

bool has_condition(const KeyWrite& write) { return write.if_revision || write.if_text; }

}  // namespace

CachedNamespace::CachedNamespace(World& world, NamespaceOptions options)
    : world_(world),
      options_(std::move(options)),
      requests_(world, options_.controller),
      cache_(std::exchange(options_.start, {})),
      backlog_(options_.backlog_bytes),
      follower_(world.tasks.spawn("cache.follow", [this](Yield& yield) { follow(yield); })) {}

void CachedNamespace::close() {
  world_.tasks.cancel(follower_);
  requests_.close_idle_connections();
  subscribed_ = false;
  backlog_.take();
  announced_.set();
}

std::string CachedNamespace::path(const char* route) const {
  return route + encode_percent(options_.name);
}

void CachedNamespace::follow(Yield& yield) {
  const std::vector<Address>& members = options_.controller.members;
  std::size_t at = 0;
  for (int failures = 0;;) {
    wanted_ = {};
    const bool synced = read_stream(yield, at);
    if (synced) failures = 0;
    if (!synced || options_.sync == Sync::kStream) {
      at = (at + 1) % members.size();
      world_.tasks.sleep_until(yield, world_.clock.now() + pause_after(failures++));
    } else if (options_.sync == Sync::kPolling) {
      wanted_.wait_until(yield, world_.tasks, world_.clock.now() + options_.refresh_interval);
    } else {
      wanted_.wait(yield);
    }
  }
}

http1::Request CachedNamespace::stream_request() const {
  http1::Request request{.method = "GET", .path = "/v1/stream"};
  request.query = "state=1&namespace=" + encode_percent(options_.name);
  // The stream resumes after the last complete revision, so no change is lost between two streams.
  // In another store, that revision means nothing.
  if (view().loaded() && (store_of_view_ == 0 || store_of_view_ == requests_.store())) {
    request.headers.emplace_back("last-event-id", std::to_string(view().revision().value));
  }
  authorize(request, options_.controller);
  http1::name_store(request.headers, {requests_.store()});
  return request;
}

bool CachedNamespace::read_stream(Yield& yield, std::size_t member) {
  http1::Client client(world_, options_.controller.members[member]);
  const Instant opened_by = world_.clock.now() + options_.controller.attempt;
  http1::Reply reply = client.begin(yield, stream_request(), opened_by);
  if (!requests_.follow_store(member, reply) && ending_of(reply) == Ending::kOk) return false;
  const std::uint64_t store = requests_.store();
  if (ending_of(reply) != Ending::kOk) {
    reply.body = client.read_decoded(yield, opened_by);
    // A client that has lost its right must not go on reading from its copy.
    if (reply.status == kNoToken || reply.status == kNoRight) cache_ = {};
    requests_.count_stream(reply);
    stream_failure_ = failure_of({ending_of(reply), reply});
    publish_view();
    return false;
  }
  requests_.count_stream(reply);
  stream_failure_.reset();
  StreamReader reader(cache_);
  while (!reader.failed() && (options_.sync == Sync::kStream || !reader.synced())) {
    const Bytes bytes = client.read_decoded(yield, world_.clock.now() + options_.refresh_interval);
    if (bytes.empty()) break;
    reader.receive(bytes);
    while (auto updates = reader.next()) {
      store_of_view_ = store;
      announce(*std::move(updates));
    }
    publish_view();
  }
  return reader.synced();
}

void CachedNamespace::announce(std::vector<cache::Update> updates) {
  if (!subscribed_) return;
  for (cache::Update& update : updates) backlog_.add(std::move(update));
  announced_.set();
}

std::vector<cache::Update> CachedNamespace::next_updates(Yield& yield) {
  while (subscribed_ && backlog_.empty()) {
    announced_.clear();
    announced_.wait(yield);
  }
  return backlog_.take();
}

void CachedNamespace::publish_view() {
  if (options_.publish) options_.publish(view());
  std::exchange(published_, std::make_shared<fiber::Event>())->set();
}

NamespaceOutcome CachedNamespace::wait_for_revision(Yield& yield, Revision revision,
                                                    Instant deadline) {
  while (!view().loaded() || view().revision() < revision) {
    if (stream_failure_ && stream_failure_->ending == Ending::kRefused) return *stream_failure_;
    // Until there is a copy, the stream is read anyway.
    if (view().loaded()) wanted_.set();
    const std::shared_ptr<fiber::Event> published = published_;
    if (published->wait_until(yield, world_.tasks, deadline)) continue;
    return stream_failure_.value_or(
        NamespaceOutcome{Ending::kUnreachable, "the event stream has not arrived in time"});
  }
  return {.revision = view().revision()};
}

NamespaceOutcome CachedNamespace::wait_until_loaded(Yield& yield, Instant deadline) {
  return wait_for_revision(yield, Revision(), deadline);
}

NamespaceOutcome CachedNamespace::refresh(Yield& yield, Instant deadline) {
  const ControllerAnswer answer =
      requests_.read(yield, {.method = "GET", .path = path("/v1/stats/")}, deadline);
  if (answer.ending != Ending::kOk) return failure_of(answer);
  const std::optional<Revision> revision = revision_from_json(answer.reply.body);
  if (!revision) return {Ending::kUnreachable, kMalformed};
  return wait_for_revision(yield, *revision, deadline);
}

NamespaceOutcome CachedNamespace::get(Yield& yield, const std::string& key, Instant deadline) {
  // Without a copy, the result is an error. "Absent" would make the caller use a default value.
  if (NamespaceOutcome loaded = wait_until_loaded(yield, deadline); !loaded.ok()) return loaded;
  if (const cache::Change* const known = view().find(key)) return outcome_of_read(*known);
  if (requests_.is_controller_down()) return *stream_failure_;
  const auto gives_up = [this] {
    wanted_.set();  // a client that polls would not notice the outage otherwise
    return requests_.is_controller_down();
  };
  const std::string query = "values=length&key=" + encode_percent(key);
  const ControllerAnswer answer = requests_.read(
      yield, {.method = "GET", .path = path("/v1/kv/"), .query = query}, deadline, gives_up);
  const bool is_absent = answer.reply.status == kNotFound;
  if (!is_absent && answer.ending != Ending::kOk) return failure_of(answer);
  const std::optional<Revision> revision = revision_of(answer.reply);
  if (!revision) return {Ending::kUnreachable, kMalformed};
  // The value must come with the stream. Otherwise the copy could show an older state of other keys
  // afterwards (R-plum-48).
  const NamespaceOutcome reached =
      wait_for_revision(yield, is_absent ? Revision() : *revision, deadline);
  return reached.ok() ? outcome_of_read(view().read(key)) : reached;
}

NamespaceOutcome CachedNamespace::write(Yield& yield, std::vector<KeyWrite> writes,
                                        Instant deadline) {
  if (writes.empty()) return {};
  std::optional<Bytes> body = batch_to_json(writes);
  if (!body) return {Ending::kRefused, "a key or text is not UTF-8; store such data as bytes"};
  if (body->size() > kBodyBytesMax) {
    return {Ending::kRefused, "the write has " + std::to_string(body->size()) +
                                  " bytes; a value may have 1 MiB, and a batch 3 MiB"};
  }
  const bool compares = std::any_of(writes.begin(), writes.end(), has_condition);
  const http1::Request request{
      .method = "POST", .path = path("/v1/kv/") + "/batch", .body = *std::move(body)};
  NamespaceOutcome outcome = outcome_of_write(requests_.write(yield, request, deadline));
  if (outcome.ok()) {
    // The client reads its own writes, also before the stream has them.
    for (KeyWrite& done : writes) {
      cache_.wrote({std::move(done.key), std::move(done.value), outcome.revision});
    }
    publish_view();
  }
  if (compares) catch_up_with(yield, outcome, deadline);
  return outcome;
}

// After a comparison, the caller reads what its new lock protects, or the value that it has to
// expect instead. The outcome of the write stands even if the copy does not catch up.
void CachedNamespace::catch_up_with(Yield& yield, const NamespaceOutcome& comparison,
                                    Instant deadline) {
  const Instant limit = std::min(deadline, world_.clock.now() + options_.controller.attempt);
  if (comparison.ok()) wait_for_revision(yield, comparison.revision, limit);
  if (comparison.ending == Ending::kConflict) refresh(yield, limit);
}

NamespaceOutcome CachedNamespace::increment(Yield& yield, const std::string& key,
                                            std::int64_t delta, Instant deadline) {
  const http1::Request request{.method = "POST",
                               .path = path("/v1/increment/") + "/" + encode_percent(key),
                               .body = "{\"delta\":" + std::to_string(delta) + "}"};
  const ControllerAnswer answer = requests_.write(yield, request, deadline);
  NamespaceOutcome outcome = outcome_of_write(answer);
  if (!outcome.ok()) return outcome;
  const std::optional<cache::Change> sum = change_from_json(answer.reply.body);
  if (!sum || !sum->value) return {Ending::kUnknown, kMalformed};
  outcome.value = sum->value;
  cache_.wrote({sum->key, sum->value, outcome.revision});
  publish_view();
  return outcome;
}

}  // namespace plumbline::client
