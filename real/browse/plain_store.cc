#include "real/browse/plain_store.h"

#include <algorithm>
#include <array>

#include "nodes/base/hash.h"

namespace plumbline::browse {
namespace {

constexpr std::size_t kPlainKeyBytesMax = 4096;
constexpr std::size_t kKeysAtOnce = 64;

struct PlainCall : Arguments {
  Yield& yield;
  World& world;
  PlainStore& store;
};

// Writes that run at the same time share their syncs.
void for_each_write(PlainCall& call, const std::function<void(Yield&, std::size_t)>& run) {
  std::size_t next = 0;
  std::size_t running = std::clamp<std::size_t>(call.writes.size(), 1, kKeysAtOnce);
  fiber::Event ended;
  const auto work = [&](Yield& yield) {
    while (next < call.writes.size()) run(yield, next++);
    if (--running == 0) ended.set();
  };
  for (std::size_t i = running; i > 1; --i) call.world.tasks.spawn("browse.key", work);
  work(call.yield);
  ended.wait(call.yield);
}

Refusal no_history(const PlainStore& store) {
  return {400, std::string("a store of the kind ") + store.traits().name +
                   " keeps no history; the kinds mvcc and controller do"};
}

std::optional<Refusal> check_write(const PlainStore::Traits& traits, const Write& write) {
  const auto too_long = [](const char* what, std::size_t bytes, std::size_t most) {
    return Refusal{413, what + (" has " + std::to_string(bytes)) + " bytes; the limit is " +
                            std::to_string(most)};
  };
  if (write.key.size() > kPlainKeyBytesMax)
    return too_long("the key", write.key.size(), kPlainKeyBytesMax);
  if (write.value && write.value->size() > traits.value_bytes_max)
    return too_long("the value", write.value->size(), traits.value_bytes_max);
  if (write.ttl == 0 || traits.has_ttl) return std::nullopt;
  return Refusal{400, std::string("a store of the kind ") + traits.name +
                          " has no TTL; the kinds mvcc, controller and partition do"};
}

Answer with_next(const Page& page, Object answer) {
  if (page.refusal) return *page.refusal;
  if (page.next) answer.bytes("next", *page.next);
  return answer;
}

Page page_of(PlainCall& call) {
  Page page = call.store.read_page(call.yield, call.prefix, call.after);
  std::erase_if(page.items, [&](const Version& one) { return !one.key.starts_with(call.prefix); });
  return page;
}

Answer list_plain(PlainCall& call) {
  const Page page = page_of(call);
  List list;
  for (const Version& one : page.items) {
    Object item;
    item.bytes("key", one.key);
    if (call.values) item.bytes("value", one.value.value_or(""));
    if (call.values && one.ttl != 0) item.number("ttl", one.ttl);
    if (call.values && call.store.traits().has_revisions)
      item.number("revision", one.revision.value);
    list.add(item);
  }
  return with_next(page, Object().json("items", list.finish()));
}

Answer search_plain(PlainCall& call) {
  const Bytes text = fold_case(call.text);
  const Page page = page_of(call);
  List list;
  for (const Version& one : page.items) {
    const bool in_name = contains(one.key, call.text, text);
    if (in_name || (call.values && contains(one.value.value_or(""), call.text, text)))
      list.add(Object().bytes("key", one.key).flag("inValue", !in_name));
  }
  return with_next(page,
                   Object().number("searched", page.items.size()).json("items", list.finish()));
}

Answer read_plain(PlainCall& call) {
  if (call.revision) return no_history(call.store);
  if (const auto refusal = check_write(call.store.traits(), {call.key})) return *refusal;
  return describe(call.key, call.store.find(call.yield, call.key));
}

// The items have no revision, because several writes cannot depend on each other's conditions.
Answer compare_plain(PlainCall& call) {
  for (std::size_t i = 0; i < call.writes.size(); ++i) {
    call.writes[i].type.clear();
    if (const auto refusal = check_write(call.store.traits(), call.writes[i]))
      return Object().number("invalid", i).text("message", refusal->why);
  }
  std::optional<Refusal> refusal;
  std::vector<const char*> effects(call.writes.size());
  for_each_write(call, [&](Yield& yield, std::size_t i) {
    if (refusal) return;
    const Found old = call.store.find(yield, call.writes[i].key);
    if (old.refusal) refusal = old.refusal;
    effects[i] = effect_of(call.writes[i], old.version);
  });
  if (refusal) return *refusal;
  List list;
  for (const char* const effect : effects) list.add(Object().text("effect", effect));
  return Object().json("items", list.finish());
}

Written write_if_unchanged(Yield& yield, PlainStore& store, const Write& write) {
  const Found seen = write.if_revision ? store.find(yield, write.key) : Found();
  if (seen.refusal) return {seen.refusal};
  if (write.if_revision && write.if_revision != seen.version.value_or(Version()).revision)
    return {Refusal{kConditionFailed}};
  return store.write(yield, write, seen);
}

// Stops at the first refusal.
struct Writing {
  Written last;
  std::size_t done = 0;
  bool is_in_doubt = false;
};

Writing write_each(PlainCall& call) {
  Writing all;
  for_each_write(call, [&](Yield& yield, std::size_t i) {
    if (all.last.refusal) return;
    const Written one = write_if_unchanged(yield, call.store, call.writes[i]);
    if (!one.refusal) ++all.done;
    all.is_in_doubt = all.is_in_doubt || (one.refusal && one.refusal->status == 504);
    if (!all.last.refusal) all.last = one;
  });
  // 500 keeps the reason, and still leaves the client in doubt.
  std::optional<Refusal>& refusal = all.last.refusal;
  if (refusal && refusal->status != 504 && (all.done > 0 || all.is_in_doubt)) refusal->status = 500;
  return all;
}

Answer write_plain(PlainCall& call) {
  for (const Write& write : call.writes) {
    if (const auto refusal = check_write(call.store.traits(), write)) return *refusal;
    if (write.if_revision && call.writes.size() > 1)
      return Refusal{400, "this store takes a write with ifRevision only alone"};
  }
  return describe(write_each(call).last);
}

// Until the last keys of a page are deleted, the next step begins with the same page.
Answer delete_plain(PlainCall& call) {
  Page page = page_of(call);
  if (page.items.size() > 8 * kWritesMax) {
    page.items.resize(8 * kWritesMax);
    page.next = call.after;
  }
  for (const Version& one : page.items) call.writes.push_back({.key = one.key});
  const Writing progress = write_each(call);
  if (progress.last.refusal) {
    // A full node refuses deletes for a moment while it makes space. The next step finds out.
    if (progress.done == 0 || progress.is_in_doubt) return *progress.last.refusal;
    page.next = call.after;
  }
  return with_next(page, Object().number("deleted", progress.done).number("kept", 0));
}

struct PlainRoute {
  const char* name;
  Needs needs;
  const char* members;
  Answer (*run)(PlainCall&);
};

constexpr std::array<PlainRoute, 6> kPlainRoutes{{
    {"list", Needs::kRead, "namespace, prefix, after, values", list_plain},
    {"search", Needs::kRead, "namespace, prefix, after, text, values", search_plain},
    {"entry", Needs::kRead, "namespace, key, revision", read_plain},
    {"compare", Needs::kRead, "namespace, writes", compare_plain},
    {"write", Needs::kWrite, "namespace, writes", write_plain},
    {"delete-prefix", Needs::kWrite, "namespace, prefix, after", delete_plain},
}};

Answer run_plain(const PlainRoute& route, Yield& yield, World& world, PlainStore& store,
                 const http1::Request& request) {
  if (const auto refusal = store.admit(request)) return *refusal;
  Result<Arguments> arguments = parse_arguments(request.body, route.members);
  if (!arguments) return Refusal{400, arguments.error().detail};
  if (!arguments->space.empty())
    return Refusal{400, "only a controller has namespaces; leave the namespace out"};
  PlainCall call{std::move(*arguments), yield, world, store};
  if (route.needs == Needs::kWrite) return route.run(call);
  return answer_in_room(yield, world, [&] { return route.run(call); });
}

}  // namespace

Revision tag_of(const std::optional<Bytes>& value) {
  return Revision(value ? hash_bytes(*value) >> 11 | 1 : 0);
}

Refusal no_leader() {
  return {503, "this member reaches no leader; ask another one, or repeat the request"};
}

Refusal unknown_outcome() {
  return {504, "the outcome is unknown: a write may have taken effect, or may yet"};
}

void add_routes(const Mount& mount, World& world, const std::shared_ptr<PlainStore>& store) {
  for (const PlainRoute& route : kPlainRoutes) {
    const auto refusal = route.needs == Needs::kWrite ? mount.refusal_of_changes : std::nullopt;
    add_route(mount, route.name,
              [&route, &world, store, refusal](Yield& yield, const http1::Request& request) {
                return refusal ? Answer(*refusal) : run_plain(route, yield, world, *store, request);
              });
  }
  for (const char* const name : {"history", "changes"})
    add_route(mount, name, [store](Yield&, const http1::Request&) { return no_history(*store); });
}

}  // namespace plumbline::browse
