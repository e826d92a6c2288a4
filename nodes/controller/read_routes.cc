#include <functional>
#include <limits>
#include <utility>

#include "network/http1/events.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/why.h"
#include "nodes/controller/json.h"
#include "nodes/controller/long_list.h"
#include "nodes/controller/routes.h"
#include "nodes/world/memory_budget.h"

namespace plumbline::controller {
namespace {

using http1::Response;
using namespaces::Entry;
using namespaces::Tables;
using enum Parameter::Kind;

constexpr std::uint64_t kWaitMsDefault = 30'000;
constexpr Revision kNoSuchRevision(std::numeric_limits<std::uint64_t>::max());

constexpr Parameter kKey{"key", "Read this one key"};
constexpr Parameter kPrefix{"prefix", "Only keys that begin with these bytes"};
constexpr Parameter kAfter{"after", "Only keys after this one; see the header Plum-Next"};
constexpr Parameter kLimit{"limit", "One page of at most this length", kNumber, 1};
constexpr Parameter kRevision{"revision", "As it was at this revision", kNumber};
constexpr Parameter kBefore{"before", "Only versions before this revision", kNumber, 1};
constexpr Parameter kSince{"since", "Wait for changes after this revision", kNumber};
constexpr Parameter kWait{"waitMs", "With since: answer after this time", kNumber, 0, 300'000};
constexpr Parameter kDetails{"details", "Add revision and ttlMs", kSwitch};
constexpr Parameter kValues{
    .name = "values", .meaning = "Lengths instead of values", .kind = kSwitch, .on = "length"};
constexpr Parameter kSpace{"namespace", "Only this namespace"};
constexpr Parameter kState{"state", "Begin with all keys", kSwitch};
constexpr Parameter kLastEventId{"Last-Event-ID", "Resume after this revision", kHeader};

// How the client wants to see entries.
struct Format {
  explicit Format(const Call& call)
      : space(call.access.space),
        details(call.query.contains("details")),
        lengths(call.query.contains("values")) {}

  Bytes to_json(const Entry& entry) const {
    Bytes object = "{" + names_of(space, entry.key) + ",";
    object += lengths ? "\"type\":" + quote(name_of(entry.value.type)) +
                            and_number("length", entry.value.data.size())
                      : members_of(entry.value);
    object += and_number("updatedAt", entry.updated_at);
    if (details) object += and_number("revision", entry.revision.value);
    if (details && entry.ttl != Duration())
      object += and_number("ttlMs", entry.ttl.ns / milliseconds(1).ns);
    return std::move(object) + "}";
  }

  std::string space;
  bool details;
  bool lengths;
};

namespaces::PageSize page_size_of(const Store& store, const Call& call) {
  namespaces::PageSize size{store.options().page_bytes};
  size.items = call.number("limit").value_or(size.items);
  return size;
}

// Answers with `read`: at once, or for a long poll after a change of these keys.
Response read_when_due(Feed& feed, Yield& yield, const Call& call, const KeyRange& keys,
                       const Router::Handler& read) {
  const std::optional<Revision> since = call.revision("since");
  const auto wait_ms = call.number("waitMs");
  if (wait_ms && !since)
    return refuse({400, "waitMs needs since=REVISION; use the last Plum-Revision"});
  if (!since) return read(yield, call);
  const Duration most = milliseconds(static_cast<std::int64_t>(wait_ms.value_or(kWaitMsDefault)));
  const Feed::Steps wait = feed.wait_in_steps(call.access, keys, *since, most, &call.request);
  return {.later = [call, read, wait](Yield& own, const http1::Request&) {
    if (const std::optional<Refusal> refusal = wait(own)) return refuse(*refusal);
    return own.rests() ? Response() : read(own, call);
  }};
}

Response read_key(Store& store, Yield& yield, const Call& call) {
  const Store::Found found = store.find(yield, call.access, call.key, call.revision("revision"));
  if (found.refusal) return refuse(*found.refusal);
  Response response;
  if (found.entry) {
    response = json_at(found.revision, Format(call).to_json(*found.entry), found.entry->revision);
  } else {
    response =
        refuse({404, "namespace " + call.access.space + " has no key " + call.key, found.revision});
    response.headers.emplace_back("etag", quote(std::to_string(found.revision.value)));
  }
  response.headers.emplace_back("plum-changed", std::to_string(found.changed.value));
  return response;
}

LongList::Page page_of(const Tables& tables, const namespaces::Listing& listing,
                       namespaces::PageSize size, const Format& format) {
  if (!tables.knows(listing.at)) return {unknown_revision(listing.at)};
  const auto found = tables.list(listing, size);
  LongList::Page page{.next = found.next};
  for (const Entry& entry : found.items) {
    append_element(page.elements, listing.values ? format.to_json(entry) : quote(entry.key));
  }
  return page;
}

Response read_list(Store& store, bool values, Yield& yield, const Call& call) {
  namespaces::Listing listing{
      .space = call.access.space, .prefix = call.text("prefix"), .values = values};
  if (const auto failure = store.catch_up(yield)) return refuse(*failure);
  listing.at = call.revision("revision").value_or(store.live().summary().revision);
  const auto read = [&store, listing, access = call.access, size = page_size_of(store, call),
                     format = Format(call)](Yield& own, const std::string& after) mutable {
    listing.after = after;
    LongList::Page page;
    const auto view = [&](const Tables& tables) { page = page_of(tables, listing, size, format); };
    if (auto refusal = store.show(own, access, view)) page = {refusal};
    return page;
  };
  const Bytes head = values ? "[" : "{\"namespace\":" + quote(listing.space) + ",\"keys\":[";
  Response response = respond_with(
      yield, call, within_budget(store.world(), {head, values ? "]" : "]}", listing.at, read}));
  if (response.status != 410 || call.revision("revision")) return response;
  return refuse(
      {503, because(why::kHistoryGone,
                    "keys change faster than the history keeps them; repeat the request")});
}

Response get_key(Store& store, Feed& feed, Yield& yield, const Call& call) {
  return read_when_due(feed, yield, call, {.key = call.key},
                       std::bind_front(read_key, std::ref(store)));
}

Response list_keys(Store& store, Feed& feed, bool values, Yield& yield, const Call& call) {
  if (!call.key.empty()) return get_key(store, feed, yield, call);
  return read_when_due(feed, yield, call, namespaces::names_with(call.text("prefix")),
                       std::bind_front(read_list, std::ref(store), values));
}

Response get_history(Store& store, Yield& yield, const Call& call) {
  const Revision last = call.revision("before").value_or(kNoSuchRevision).previous();
  const namespaces::PageSize size = page_size_of(store, call);
  Response response;
  const auto refusal = store.read(yield, call.access, [&](const Tables& tables) {
    const auto page = tables.versions(call.access.space, call.key, last, size);
    Bytes list;
    for (const namespaces::Change& version : page.items) {
      append_element(list, "{" + members_of(version.write.value) +
                               and_number("revision", version.revision.value) +
                               and_number("updatedAt", version.time) + "}");
    }
    response =
        json_at(tables.revision(), "{" + names_of(call.access.space, call.key) + ",\"versions\":[" +
                                       list + "],\"more\":" + (page.next ? "true}" : "false}"));
  });
  return refusal ? refuse(*refusal) : response;
}

// Long data leaves from the bytes that all streams share. It is JSON, which has a single line.
bool write_events(const std::vector<Feed::Event>& events, http1::WriteBody& write) {
  constexpr BytesView kEnd = "\n\n";
  Bytes bytes;
  for (const auto& [name, data, id] : events) {
    if (bytes.size() > MemoryBudget::kBufferBytes && !write(std::exchange(bytes, {}))) return false;
    const bool is_long = data.size() > MemoryBudget::kBufferBytes;
    http1::ServerEvent event{name};
    if (!is_long) event.data = data.empty() ? "{}" : data.view();
    if (id) event.id = std::to_string(id->value);
    bytes += http1::encode(event);
    if (!is_long) continue;
    bytes.resize(bytes.size() - kEnd.size());
    if (!write(bytes) || !write(data.view())) return false;
    bytes = kEnd;
  }
  return write(bytes);
}

Response open_stream(Feed& feed, Yield& yield, const Call& call) {
  Feed::Subscription subscription{call.access, call.query.contains("state"),
                                  call.revision("since")};
  if (const std::string* const id = call.header("last-event-id")) {
    // An id of another server leads to a reset, because EventSource gives up after an error.
    subscription.since = Revision(parse_number<std::uint64_t>(*id).value_or(kNoSuchRevision.value));
  }
  if (const auto refusal = feed.accept(yield, subscription)) return refuse(*refusal);
  Response response{.content_type = "text/event-stream",
                    .headers = {{"cache-control", "no-store"}}};
  response.stream = [&feed, subscription, open = watch::StreamId()](
                        Yield& own, http1::WriteBody write) mutable {
    const auto send = [&](const auto& events) { return write_events(events, write); };
    feed.stream_or_rest(own, subscription, send, open);
  };
  return response;
}

}  // namespace

void add_read_routes(Router& router, Store& store, Feed& feed) {
  const auto add = [&](const char* path, const char* summary, const char* answer,
                       std::vector<Parameter> parameters, Router::Handler run) {
    router.add({"GET", path, summary, Needs::kRead, std::move(parameters), "", answer},
               std::move(run));
  };
  add("/v1/kv/{namespace}", "List entries", "Entries",
      {kPrefix, kAfter, kLimit, kRevision, kSince, kWait, kDetails, kValues, kKey},
      std::bind_front(list_keys, std::ref(store), std::ref(feed), /*values=*/true));
  add("/v1/kv/{namespace}/keys", "List the names of keys", "Keys",
      {kPrefix, kAfter, kLimit, kRevision, kSince, kWait},
      std::bind_front(list_keys, std::ref(store), std::ref(feed), /*values=*/false));
  add("/v1/kv/{namespace}/{key}", "Read a key", "Entry",
      {kRevision, kSince, kWait, kDetails, kValues},
      std::bind_front(get_key, std::ref(store), std::ref(feed)));
  add("/v1/history/{namespace}/{key}", "List the versions of a key", "History", {kBefore, kLimit},
      std::bind_front(get_history, std::ref(store)));
  router.add({.method = "GET",
              .path = "/v1/stream",
              .summary = "Changes, as the events kv, synced and reset",
              .needs = Needs::kRead,
              .parameters = {kSpace, kState, kSince, kLastEventId},
              .content_type = "text/event-stream"},
             std::bind_front(open_stream, std::ref(feed)));
}

}  // namespace plumbline::controller
