#include "real/browse/routes.h"

#include <array>
#include <utility>

#include "nodes/controller/origin.h"
#include "nodes/controller/router.h"
#include "nodes/fiber/read_in_room.h"

namespace plumbline::browse {
namespace {

struct Route {
  const char* name;
  Needs needs;
  const char* members;
  Answer (*run)(Call&);
};

constexpr std::array<Route, 11> kRoutes{{
    {"namespaces", Needs::kToken, "after", list_namespaces},
    {"children", Needs::kRead, "namespace, prefix, separator, skip, namesOnly", list_children},
    {"list", Needs::kRead, "namespace, prefix, after, revision, values", list_keys},
    {"search", Needs::kRead, "namespace, prefix, after, text, values", search_keys},
    {"entry", Needs::kRead, "namespace, key, revision", read_entry},
    {"history", Needs::kRead, "namespace, key, revision, values", list_versions},
    {"changes", Needs::kToken, "namespace, prefix, revision, skip, rights, waitMs, values",
     wait_for_changes},
    {"ranking", Needs::kToken, "none", rank_keys},
    {"compare", Needs::kRead, "namespace, writes", compare_writes},
    {"write", Needs::kWrite, "namespace, writes", write_keys},
    {"delete-prefix", Needs::kWrite, "namespace, prefix, after, revision", delete_prefix},
}};

std::size_t size_of(const Answer& answer) {
  const auto* const object = std::get_if<Object>(&answer);
  return object != nullptr ? object->size() + 2 : 0;  // with its braces
}

Answer run_route(const Route& route, Yield& yield, World& world, Store& store,
                 const http1::Request& request) {
  Result<Arguments> arguments = parse_arguments(request.body, route.members);
  if (!arguments) return Refusal{400, arguments.error().detail};
  Access access{store.caller_of(request), route.needs, arguments->space};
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
