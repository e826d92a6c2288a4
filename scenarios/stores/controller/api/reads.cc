// Keys, lists and the versions of a key.

#include <algorithm>
#include <optional>

#include "network/controller/kv.pb.h"
#include "network/http2/call.h"
#include "nodes/base/percent.h"
#include "scenarios/stores/controller/api/operations.h"

namespace plumbline::scenarios::api {
namespace {

constexpr int kPagesMax = 4;

// What a read asks for.
struct Query {
  std::optional<Revision> at = {};
  bool details = false;
  bool lengths = false;
  // Of a list.
  bool only_names = false;
  std::string prefix = {};
  std::string after = {};
  std::uint64_t limit = 0;

  void add_to(Exchange& exchange) const {
    if (at) exchange.add_parameter("revision", at->value);
    if (details && !only_names) exchange.add_parameter("details", 1);
    if (lengths && !only_names) exchange.add_parameter("values", "length");
    if (!prefix.empty()) exchange.add_parameter("prefix", prefix);
    if (!after.empty()) exchange.add_parameter("after", after);
    if (limit != 0) exchange.add_parameter("limit", limit);
  }

  json show(const Version& version) const {
    if (only_names) return version.key;
    json entry = value_to_json(version.value);
    entry["namespace"] = version.space;
    entry["key"] = version.key;
    entry["updatedAt"] = version.time;
    if (lengths) {
      entry.erase("value");
      entry["length"] = version.value->data.size();
    }
    if (details) entry["revision"] = version.revision.value;
    if (details && version.ttl != Duration()) entry["ttlMs"] = version.ttl.ns / milliseconds(1).ns;
    return entry;
  }
};

Query draw_query(Caller& caller) {
  Query query{.details = caller.one_in(2), .lengths = caller.one_in(5)};
  if (caller.one_in(2)) query.at = caller.draw_revision();
  return query;
}

void draw_wait(Caller& caller, Exchange& exchange) {
  if (!caller.one_in(6)) return;
  const std::uint64_t wait_ms = caller.one_of<std::uint64_t>({0, 50, 300});
  exchange.add_parameter("since", caller.draw_revision().value);
  exchange.add_parameter("waitMs", wait_ms);
  exchange.wait = milliseconds(static_cast<std::int64_t>(wait_ms));
}

// Moves the query to the next page. False: there is none.
bool list_page(Caller& caller, const Claim& claim, Query& query) {
  const Model& model = caller.model;
  Exchange exchange{claim,
                    {"GET", path_of("/v1/kv/", claim.space, query.only_names ? "keys" : "")}};
  query.add_to(exchange);
  draw_wait(caller, exchange);
  if (!caller.send_allowed(exchange)) return false;
  const Revision shown = exchange.revision_in("plum-revision");
  const json head = {{"status", exchange.reply.status}, {"revision", shown.value}};
  const bool is_possible = caller.expect(exchange, head, [&](Index index) -> json {
    const Revision at = query.at.value_or(model.at(index).revision);
    const bool is_known = model.knows(index, nullptr, at);
    return {{"status", is_known ? 200 : 410}, {"revision", is_known ? at.value : 0}};
  });
  if (!is_possible || exchange.reply.status != 200) return false;

  const std::string next = decode_percent(exchange.reply.header("plum-next")).value_or("");
  json expected = json::array();
  for (const Version* const version : model.list(claim.space, shown)) {
    const std::string& key = version->key;
    if (!key.starts_with(query.prefix) || key <= query.after) continue;
    if (!next.empty() && key > next) break;
    expected.push_back(query.show(*version));
    if (!query.at) caller.expect_unexpired(exchange, *version);
  }
  const json body = exchange.body();
  caller.expect_equal(exchange, query.only_names ? body.at("keys") : body, expected);
  if (query.limit == 0 ? !next.empty() : expected.size() > query.limit)
    caller.object(kAnswers, exchange, "does not keep to its limit");
  if (!next.empty() && next <= query.after)
    caller.object(kAnswers, exchange, "names a next page that is no later one");
  query.at = shown;
  query.after = next;
  return !next.empty();
}

// The newest `count` versions up to `at` that the store has in the state `index`.
json history_of(const Model& model, Index index, const std::string& space, const std::string& key,
                Revision at, std::size_t count) {
  json body = {{"namespace", space}, {"key", key}, {"versions", json::array()}, {"more", false}};
  while (const Version* const version = model.last_version(space, key, at)) {
    if (version->value ? !model.knows(index, version, at) : version->forgotten_at <= index) break;
    if (body["versions"].size() == count) {
      body["more"] = true;
      break;
    }
    json& added = body["versions"].emplace_back(value_to_json(version->value));
    added["revision"] = version->revision.value;
    added["updatedAt"] = version->time;
    at = version->revision.previous();
  }
  return body;
}

}  // namespace

void read_key(Caller& caller) {
  const Model& model = caller.model;
  Exchange exchange{.claim = caller.draw_claim(Needs::kRead), .by_grpc = caller.one_in(4)};
  const std::string& space = exchange.claim.space;
  const std::string key = caller.draw_key(space);
  const bool in_query = key == "keys" || caller.one_in(4);
  exchange.request = {"GET", path_of("/v1/kv/", space, in_query ? "" : key)};
  if (in_query) exchange.add_parameter("key", key);
  const Query query = exchange.by_grpc ? Query() : draw_query(caller);
  query.add_to(exchange);
  if (!exchange.by_grpc) draw_wait(caller, exchange);
  if (!caller.send_allowed(exchange)) return;

  const int status = exchange.reply.status;
  const Revision revision = exchange.revision_in("plum-revision");
  const auto answer = [](int code, Revision store, Revision tag, const json& body) -> json {
    return {{"status", code}, {"revision", store.value}, {"etag", tag.value}, {"value", body}};
  };
  const json shown = answer(status, revision, exchange.revision_in("etag"),
                            status == 200 ? exchange.body() : json());
  const Version* found = nullptr;
  const bool is_possible = caller.expect(exchange, shown, [&](Index index) {
    const Revision at = query.at.value_or(model.at(index).revision);
    const Revision store = exchange.by_grpc ? Revision() : model.at(index).revision;
    found = model.find(space, key, at);
    if (!model.knows(index, found, at)) return answer(410, {}, {}, {});
    if (found == nullptr) return answer(404, store, store, {});
    return answer(200, store, found->revision, query.show(*found));
  });
  if (!is_possible || status == 410) return;
  if (found != nullptr && !query.at) caller.expect_unexpired(exchange, *found);
  const Revision changed = exchange.revision_in("plum-changed");
  if (!exchange.by_grpc && (changed < model.last_change(space, revision) || changed > revision))
    caller.object(kAnswers, exchange,
                  "has the wrong Plum-Changed " + std::to_string(changed.value));
}

// The client of HTTP shows no trailers, so only an answer with a value is judged.
void read_by_grpc_over_http1(Caller& caller) {
  Exchange exchange{caller.draw_claim(Needs::kRead), {"POST", "/KVService/Get"}};
  const std::string& space = exchange.claim.space;
  KVGetRequest request;
  request.set_namespace_(space);
  request.set_key(caller.draw_key(space));
  const Bytes prefix = http2::message_prefix(request.ByteSizeLong());
  exchange.request.headers = {{"content-type", "application/grpc"}};
  exchange.request.body = prefix + request.SerializeAsString();
  if (!caller.send(exchange) || exchange.reply.body.size() <= prefix.size()) return;
  KVGetResponse response;
  if (!response.ParseFromString(exchange.reply.body.substr(prefix.size())))
    return caller.object(kAnswers, exchange, "has a malformed answer");
  caller.expect(exchange, {response.revision(), response.value()}, [&](Index index) {
    const Revision at = caller.model.at(index).revision;
    const Version* const found = caller.model.find(space, request.key(), at);
    return found == nullptr ? json() : json{found->revision.value, found->value->data};
  });
}

void list_keys(Caller& caller) {
  const Claim claim = caller.draw_claim(Needs::kRead);
  Query query = draw_query(caller);
  query.only_names = caller.one_in(3);
  query.prefix = caller.one_of({"", "", "", "k", "k_", "k%", "k/", "k1", "K"});
  if (caller.one_in(4)) query.after = caller.draw_key(claim.space);
  query.limit = caller.one_of<std::uint64_t>({0, 0, 0, 1, 2, 7, 256, 1000});
  for (int page = 0; page < kPagesMax && list_page(caller, claim, query); ++page)
    caller.server = caller.context.servers[caller.below(caller.context.servers.size())];
}

void list_all(Caller& caller, const Claim& claim) {
  Query query{.details = true};
  list_page(caller, claim, query);
}

void read_history(Caller& caller) {
  Exchange exchange{caller.draw_claim(Needs::kRead)};
  const std::string& space = exchange.claim.space;
  const std::string key = caller.draw_key(space);
  exchange.request = {"GET", path_of("/v1/history/", space, key)};
  std::optional<Revision> last;
  if (caller.one_in(2)) last = caller.draw_revision();
  const Version* const edge = last ? caller.model.last_version(space, key, *last) : nullptr;
  if (edge != nullptr && caller.one_in(2)) last = Revision(edge->revision.value - caller.below(2));
  if (last) exchange.add_parameter("before", last->value + 1);
  const std::uint64_t limit = caller.below(4);
  if (limit != 0) exchange.add_parameter("limit", limit);
  if (!caller.send_allowed(exchange)) return;

  caller.expect_equal(exchange, exchange.reply.status, 200);
  const json shown = exchange.body();
  // A page may end before its limit, but is never empty then.
  std::size_t count = std::max<std::size_t>(1, shown.at("versions").size());
  if (limit != 0) count = std::min<std::size_t>(count, limit);
  caller.expect(exchange, shown, [&](Index index) {
    const Revision now = caller.model.at(index).revision;
    return history_of(caller.model, index, space, key, std::min(now, last.value_or(now)), count);
  });
}

}  // namespace plumbline::scenarios::api
