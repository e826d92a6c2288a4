#include "scenarios/subjects/script/service.h"

#include <algorithm>
#include <cctype>

#include "nodes/base/for_terminal.h"

namespace plumbline::harness {
namespace {

constexpr std::size_t kServicesMax = 64;
constexpr std::size_t kServiceNameBytesMax = 63;

bool is_name_of_plumbline(const std::string& name) {
  const bool is_of_client = name.size() > 1 && name.front() == 'c' &&
                            name.find_first_not_of("0123456789", 1) == std::string::npos;
  return is_of_client || name == "script" || name == "clients" || name == "localhost";
}

}  // namespace

bool is_host_name(const std::string& name) {
  const auto is_allowed = [](unsigned char c) {
    return c < 0x80 && (std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.');
  };
  return !name.empty() && name.size() <= kServiceNameBytesMax && name.front() != '.' &&
         name.front() != '-' && std::ranges::all_of(name, is_allowed);
}

std::string misfit_of_service_names(const std::vector<std::string>& names) {
  if (names.size() > kServicesMax) return "use at most 64 names";
  for (const std::string& name : names) {
    const std::string quoted = "\"" + for_terminal(name.substr(0, 100)) + "\" ";
    if (!is_host_name(name))
      return quoted + "is no name of a host; use up to 63 letters, digits, dots, - and _";
    if (is_name_of_plumbline(name)) return quoted + "is a name that Plumbline uses; choose another";
    if (std::ranges::count(names, name) > 1) return quoted + "appears twice; remove one";
  }
  return {};
}

const Container* container_of(const std::vector<Service>& services, NodeId node) {
  if (node.value > services.size()) return nullptr;
  const std::optional<Container>& container = services[node.value - 1].container;
  return container ? &*container : nullptr;
}

bool Lifecycles::may_start(NodeId node) const {
  if (!waits(node)) return !rests(node);
  return std::ranges::all_of(container_of(services_, node)->needs,
                             [this](const Container::Need& need) {
                               using enum Container::Need::Until;
                               const State other = state_of(need.node);
                               return need.until == kStarted   ? other.has_started
                                      : need.until == kHealthy ? other.was_healthy
                                                               : other.rests;
                             });
}

// A service with a health check is meant to serve, so even its exit with 0 is a failure.
Lifecycles::After Lifecycles::note_exit(NodeId node, ProcessEnd end) {
  using enum Container::Restart;
  const Container* const container = container_of(services_, node);
  if (container == nullptr) return After::kFails;
  State& state = states_[node];
  const bool has_succeeded = !end.by_signal && end.code == 0;
  state.rests =
      has_succeeded &&
      (container->is_job || (container->restart != kAlways && container->health_check.empty()));
  if (state.rests) return After::kRests;
  const bool restarts =
      container->restart == kAlways || (container->restart == kOnFailure && !has_succeeded);
  return restarts && state.restarts++ < container->restarts_max ? After::kRestarts : After::kFails;
}

}  // namespace plumbline::harness
