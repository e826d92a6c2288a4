#include <functional>
#include <utility>

#include "nodes/controller/json.h"
#include "nodes/controller/long_list.h"
#include "nodes/controller/routes.h"

namespace plumbline::controller {
namespace {

using http1::Response;
using namespaces::Tables;
using namespaces::Usage;

constexpr int kHotKeysShown = 10;

bool may_read(const Store& store, const Access& access, const std::string& space) {
  return !store.guard().check({access.caller, Needs::kRead, space});
}

Bytes usage_to_json(const Usage& usage) {
  return "{\"namespace\":" + quote(usage.space) + and_number("keys", usage.keys) +
         and_number("bytes", usage.bytes) + and_number("storedBytes", usage.stored_bytes) +
         and_number("revision", usage.revision.value) + "}";
}

// An object with `members` and the namespaces that the client may read.
Response with_spaces(Store& store, Yield& yield, const Call& call, const Bytes& members,
                     Bytes (*to_json)(const Usage&)) {
  const auto read = [&store, access = call.access, to_json](Yield& own, const std::string& after) {
    namespaces::Page<Usage, std::string> found;
    const namespaces::PageSize size{store.options().page_bytes};
    LongList::Page page{
        store.show(own, access, [&](const Tables& tables) { found = tables.spaces(after, size); })};
    for (const Usage& usage : found.items) {
      if (usage.keys > 0 && may_read(store, access, usage.space))
        append_element(page.elements, to_json(usage));
    }
    page.next = std::move(found.next);
    return page;
  };
  return respond_with(yield, call,
                      within_budget(store.world(), {"{" + members + "\"namespaces\":[", "]}",
                                                    store.live().summary().revision, read}));
}

Response list_spaces(Store& store, Yield& yield, const Call& call) {
  if (const auto failure = store.catch_up(yield)) return refuse(*failure);
  return with_spaces(store, yield, call, "", [](const Usage& usage) { return quote(usage.space); });
}

Bytes hottest(const Store& store, const Access& access, const HotKeys& keys) {
  Bytes list;
  int shown = 0;
  for (const auto& [space, key, uses] : keys.ranking()) {
    if (!may_read(store, access, space)) continue;
    append_element(list, "{" + names_of(space, key) + and_number("count", uses) + "}");
    if (++shown == kHotKeysShown) break;
  }
  return "[" + list + "]";
}

Response get_statistics(Store& store, Yield& yield, const Call& call) {
  if (const auto failure = store.catch_up(yield)) return refuse(*failure);
  const Bytes hot = "\"mostRead\":" + hottest(store, call.access, store.live().reads) +
                    ",\"mostWritten\":" + hottest(store, call.access, store.live().writes) + ",";
  return with_spaces(store, yield, call, hot, usage_to_json);
}

Response get_usage(Store& store, Yield& yield, const Call& call) {
  Response response;
  const auto refusal = store.read(yield, call.access, [&](const Tables& tables) {
    response = json_at(tables.revision(), usage_to_json(tables.usage(call.access.space)));
  });
  return refusal ? refuse(*refusal) : response;
}

}  // namespace

void add_usage_routes(Router& router, Store& store) {
  const auto by = [&](auto answer) { return std::bind_front(answer, std::ref(store)); };
  router.add({"GET", "/v1/kv", "List the namespaces", Needs::kToken, {}, "", "Namespaces"},
             by(list_spaces));
  router.add({"GET",
              "/v1/stats",
              "Sizes of namespaces, and the keys used most",
              Needs::kToken,
              {},
              "",
              "Statistics"},
             by(get_statistics));
  router.add(
      {"GET", "/v1/stats/{namespace}", "The size of a namespace", Needs::kRead, {}, "", "Usage"},
      by(get_usage));
}

}  // namespace plumbline::controller
