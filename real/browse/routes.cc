#include "real/browse/routes.h"

#include <array>
#include <utility>
#include <vector>

#include "nodes/controller/origin.h"
#include "nodes/controller/router.h"
#include "nodes/fiber/read_in_room.h"
#include "real/browse/level.h"

namespace plumbline::browse {
namespace {

struct Route {
  const char* name;
  Needs needs;
  const char* members;
  Answer (*run)(Call&);
  // An answer for a part of the prefix would pass for a whole export, deletion or watch.
  bool needs_whole_prefix = false;
};

constexpr std::array<Route, 11> kRoutes{{
    {"namespaces", Needs::kToken, "after", list_namespaces},
    {"children", Needs::kRead, "namespace, prefix, separator, skip, namesOnly", list_children},
    {"list", Needs::kRead, "namespace, prefix, after, revision, values", list_keys, true},
    {"search", Needs::kRead, "namespace, prefix, after, text, values", search_keys},
    {"entry", Needs::kRead, "namespace, key, revision", read_entry},
    {"history", Needs::kRead, "namespace, key, revision, values", list_versions},
    {"changes", Needs::kToken, "namespace, prefix, revision, skip, rights, waitMs, values",
     wait_for_changes, true},
    {"ranking", Needs::kToken, "none", rank_keys},
    {"compare", Needs::kRead, "namespace, writes", compare_writes},
    {"write", Needs::kWrite, "namespace, writes", write_keys},
    {"delete-prefix", Needs::kWrite, "namespace, prefix, after, revision", delete_prefix, true},
}};

std::size_t size_of(const Answer& answer) {
  const auto* const object = std::get_if<Object>(&answer);
  return object != nullptr ? object->size() + 2 : 0;  // with its braces
}

std::vector<KeyRange> keys_needed(const Route& route, const Arguments& asked) {
  std::vector<KeyRange> keys;
  if (!asked.key.empty()) keys.push_back({.key = asked.key});
  for (const Write& write : asked.writes) keys.push_back({.key = write.key});
  // Without a prefix, a watch has the changes that the caller may read.
  if (route.needs_whole_prefix && (route.needs != Needs::kToken || !asked.prefix.empty()))
    keys.push_back(keys_with(asked.prefix));
  return keys;
}

Answer run_route(const Route& route, Yield& yield, World& world, Store& store,
                 const http1::Request& request) {
  Result<Arguments> arguments = parse_arguments(request.body, route.members);
  if (!arguments) return Refusal{400, arguments.error().detail};
  Access access{{store.caller_of(request), route.needs, arguments->space},
                keys_needed(route, *arguments)};
  if (access.needs == Needs::kToken && !access.space.empty()) access.needs = Needs::kRead;
  if (const auto refusal = store.admit(yield, access)) return *refusal;
  Call call{std::move(*arguments), yield, world, store, std::move(access)};
  if (route.needs == Needs::kWrite) return route.run(call);
  return answer_in_room(yield, world, [&] { return route.run(call); });
}

}  // namespace

Answer answer_in_room(Yield& yield, World& world, const std::function<Answer()>& read) {
  Room room;
  Answer answer = read_in_room(yield, world, room, read, size_of);
  if (auto* const object = std::get_if<Object>(&answer)) object->room = std::move(room);
  return answer;
}

void add_route(const Mount& mount, const char* name,
               std::function<Answer(Yield&, const http1::Request&)> run) {
  mount.server.add("POST", mount.path + name,
                   [check = mount.check_sender, run = std::move(run)](
                       Yield& yield, const http1::Request& request) {
                     const std::optional<Refusal> refusal = check(request);
                     const Answer answer = refusal ? Answer(*refusal) : run(yield, request);
                     const auto* const object = std::get_if<Object>(&answer);
                     http1::Response response = object != nullptr
                                                    ? controller::json_response(object->finish())
                                                    : controller::refuse(std::get<Refusal>(answer));
                     if (object != nullptr) response.room = object->room;
                     response.headers.emplace_back("cache-control", "no-store");
                     response.headers.emplace_back("x-content-type-options", "nosniff");
                     return response;
                   });
}

void add_routes(const Mount& mount, World& world, const std::shared_ptr<Store>& store) {
  for (const Route& route : kRoutes) {
    const auto refusal = route.needs == Needs::kWrite ? mount.refusal_of_changes : std::nullopt;
    add_route(mount, route.name,
              [&route, &world, store, refusal](Yield& yield, const http1::Request& request) {
                return refusal ? Answer(*refusal) : run_route(route, yield, world, *store, request);
              });
  }
}

Mount mount_for_plumbctl(http1::Server& server) {
  // A browser sends the origin with each POST, so the host needs no check.
  const controller::Origins origins({}, {}, access::Pages::kNone);
  return {server, "/plumbctl/v1/", std::bind_front(&controller::Origins::check, origins)};
}

}  // namespace plumbline::browse
