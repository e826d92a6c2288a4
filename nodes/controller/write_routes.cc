#include <algorithm>
#include <functional>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/base/parse_number.h"
#include "nodes/controller/json.h"
#include "nodes/controller/routes.h"

namespace plumbline::controller {
namespace {

using http1::Response;
using namespaces::Command;
using namespaces::Item;

constexpr Parameter kSession{"Plum-Session", "ID,N,FIRST: a repeated write takes effect once",
                             Parameter::Kind::kHeader};
constexpr Parameter kIfMatch{"If-Match", "The key's ETag, or * if it must exist",
                             Parameter::Kind::kHeader};
constexpr Parameter kIfNoneMatch{"If-None-Match", "* if the key must be absent",
                                 Parameter::Kind::kHeader};

// Removes a part and its separator from the front.
BytesView take_until(BytesView& text, char separator) {
  const BytesView part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  while (text.starts_with(' ')) text.remove_prefix(1);
  return part;
}

// "ID-NONCE,N,FIRST"
bool parse_session(BytesView text, Command& command) {
  const auto id = parse_number<std::uint64_t>(take_until(text, '-'));
  const auto nonce = parse_hex16(take_until(text, ','));
  const auto sequence = parse_number<std::uint64_t>(take_until(text, ','));
  const auto first = parse_number<std::uint64_t>(text);
  if (id < 1U || !nonce || first < 1U || sequence < first) return false;
  command.attempt = {SessionId(*id), Sequence(*sequence), Sequence(*first)};
  command.nonce = *nonce;
  return true;
}

std::optional<Refusal> add_conditions(const Call& call, Item& item) {
  for (const auto& [name, value] : call.request.headers) {
    if (name != "if-match" && name != "if-none-match") continue;
    if (item.if_revision || item.if_exists)
      return Refusal{400, "send only one of If-Match, If-None-Match and ifRevision"};
    const bool is_quoted = value.size() > 2 && value.front() == '"' && value.back() == '"';
    const auto revision =
        parse_number<std::uint64_t>(is_quoted ? value.substr(1, value.size() - 2) : value);
    if (name == "if-none-match") {
      if (value != "*") return Refusal{400, "invalid If-None-Match " + value + "; use *"};
      item.if_revision = Revision();
    } else if (value == "*") {
      item.if_exists = true;
    } else if (revision) {
      item.if_revision = Revision(*revision);
    } else {
      return Refusal{400, "invalid If-Match " + value + "; use one ETag such as \"7\", or *"};
    }
  }
  return std::nullopt;
}

Store::Written write_items(Store& store, Yield& yield, const Call& call, std::vector<Item> items) {
  Command command{.space = call.access.space, .writes = std::move(items)};
  const std::string* const session = call.header("plum-session");
  if (session != nullptr && !parse_session(*session, command)) {
    return {
        Refusal{400, "invalid Plum-Session " + *session + "; use ID,N,FIRST with 1 <= FIRST <= N"}};
  }
  return store.write(yield, call.access, std::move(command));
}

// All requests that change one key. `parse` makes the difference.
Response write_key(Store& store, Result<Item> (*parse)(BytesView), Yield& yield, const Call& call) {
  Result<Item> parsed = parse(call.request.body);
  if (!parsed) return refuse({400, parsed.error().detail});
  std::vector<Item> items;
  Item& item = items.emplace_back(std::move(*parsed));
  item.key = call.key;
  if (const auto refusal = add_conditions(call, item)) return refuse(*refusal);
  Bytes body = "{" + names_of(call.access.space, call.key);
  if (item.value) append_element(body, members_of(*item.value));
  const bool increments = item.delta.has_value();
  const Store::Written written = write_items(store, yield, call, std::move(items));
  if (written.refusal) return refuse(*written.refusal);
  if (increments)
    append_element(body, members_of(namespaces::Value{namespaces::Type::kInt, written.text}));
  Response response = json_at(written.revision, std::move(body) + "}");
  if (call.request.method == "DELETE") response.status = 204;
  return response;
}

Response write_batch(Store& store, Yield& yield, const Call& call) {
  if (call.header("if-match") != nullptr || call.header("if-none-match") != nullptr) {
    return refuse({400, "a batch has its conditions in its items; use ifRevision"});
  }
  Result<std::vector<Item>> items = items_from_json(call.request.body);
  if (!items) return refuse({400, items.error().detail});
  const std::size_t count = items->size();
  const Store::Written written = write_items(store, yield, call, std::move(*items));
  if (written.refusal) return refuse(*written.refusal);
  return json_at(written.revision,
                 "{\"namespace\":" + quote(call.access.space) + and_number("count", count) + "}");
}

Response open_session(Store& store, Yield& yield, const Call& call) {
  const std::uint64_t nonce = store.next_nonce();
  const Store::Written written =
      store.write(yield, call.access, {.kind = Command::Kind::kOpenSession, .nonce = nonce});
  if (written.refusal) return refuse(*written.refusal);
  return json_response("{\"session\":" + quote(written.text + "-" + hex16(nonce)) + "}");
}

}  // namespace

void add_write_routes(Router& router, Store& store) {
  const std::vector<Parameter> headers = {kIfMatch, kIfNoneMatch, kSession};
  const auto by = [&](auto parse) { return std::bind_front(write_key, std::ref(store), parse); };
  router.add(
      {"PUT", "/v1/kv/{namespace}/{key}", "Write a key", Needs::kWrite, headers, "Put", "Entry"},
      by(put_from_json));
  router.add(
      {"DELETE", "/v1/kv/{namespace}/{key}", "Delete a key", Needs::kWrite, headers, "", "", 204},
      by(delete_from_json));
  router.add({"POST", "/v1/increment/{namespace}/{key}", "Add to an int", Needs::kWrite, headers,
              "Increment", "Entry"},
             by(increment_from_json));
  router.add({"POST", "/v1/restore/{namespace}/{key}", "Write an old version again", Needs::kWrite,
              headers, "Restore", "Entry"},
             by(restore_from_json));
  router.add({"POST",
              "/v1/kv/{namespace}/batch",
              "Write and delete keys, all or none",
              Needs::kWrite,
              {kSession},
              "Batch",
              "Count"},
             std::bind_front(write_batch, std::ref(store)));
  router.add({"POST", "/v1/sessions", "Open a session", Needs::kToken, {}, "", "Session"},
             std::bind_front(open_session, std::ref(store)));
}

}  // namespace plumbline::controller
