#include "scenarios/subjects/script/simulated/service_hosts.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "nodes/base/for_terminal.h"
#include "nodes/base/hash.h"
#include "scenarios/run/sim_cluster.h"
#include "sim/linux/images/image.h"
#include "sim/linux/inputs/inputs.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/protocol/socket_notes.h"

namespace plumbline::servers {
namespace {

using harness::Service;
using supervisor::dotted;
using supervisor::HostLayout;
using supervisor::Ip;

// Those without a fixed address get the free ones beside the first that has one.
Status assign_addresses(const std::vector<Service>& services, std::vector<HostLayout>& layouts) {
  std::map<Ip, std::string> owners = {{supervisor::kClientsIp, "the clients"}};
  Ip next = 0;
  for (std::size_t i = 0; i < services.size(); ++i) {
    const Service& service = services[i];
    if (service.address.empty()) continue;
    const std::string head =
        "gives " + service.name + " the address " + for_terminal(service.address);
    in_addr parsed{};
    const Ip ip =
        ::inet_pton(AF_INET, service.address.c_str(), &parsed) == 1 ? ntohl(parsed.s_addr) : 0;
    if (ip >> 24 == 0 || ip >> 24 == 127 || ip >> 24 >= 224)
      return Error{Errc::kInvalid, head + "; use one of IPv4, such as 10.0.0.2"};
    if (const auto [owner, is_new] = owners.emplace(ip, service.name); !is_new)
      return Error{Errc::kInvalid, head + ", which is that of " + owner->second + "; use another"};
    layouts[i].address = ip;
    if (next == 0) next = (ip & ~Ip{255}) + 1;  // that of a gateway
  }
  if (next == 0) next = supervisor::kSubnet;
  for (HostLayout& layout : layouts) {
    while (layout.address == 0) {
      if (!owners.contains(++next)) layout.address = next;
    }
  }
  return {};
}

// What a container runs stands for the files that Compose has read. A hash of a secret would let a
// reader of the run try passwords.
std::uint64_t hash_of(const Service& service) {
  std::uint64_t hash = 0;
  for (const std::string& word : service.container->command)
    hash = hash_bytes(inputs::masked(word), hash);
  for (const std::string& one : service.environment) hash = hash_bytes(inputs::masked(one), hash);
  return hash;
}

Status open_image_of(PreparedServer& server, NodeId node) {
  const Service& service = server.file.services()[node.value - 1];
  if (service.image.empty()) return {};
  const std::string here =
      std::filesystem::path(server.file.path()).parent_path().lexically_normal();
  const inputs::FolderView& view = server.hosts.view;
  const Result<images::Image> image =
      images::open_image(view.with_real_paths(service.image), view.real_path(here));
  if (!image)
    return Error{Errc::kInvalid, "gives " + service.name +
                                     " an image that cannot be used: " + image.error().detail};
  HostLayout& layout = server.hosts.layouts[node.value - 1];
  layout.image = image->folder;
  server.inputs[inputs::kImageInput + service.name] = hash_bytes(image->digest);
  if (service.container) {
    server.inputs[inputs::kServiceInput + service.name] = hash_of(service);
    // The folder of an image is named by its digest.
    if (const auto second = server.second_layouts.find(node);
        second != server.second_layouts.end()) {
      server.inputs[inputs::kImageInput + service.name + " after its upgrade"] =
          hash_bytes(std::filesystem::path(second->second.image).filename().string());
    }
  } else {
    layout.mounts.push_back({.source = here, .target = here, .is_read_only = true});
    server.file.add_environment(node, image->environment);
  }
  return {};
}

}  // namespace

Status place_services(PreparedServer& server) {
  const std::vector<Service>& services = server.file.services();
  if (services.empty()) return {};
  std::vector<HostLayout>& layouts = server.hosts.layouts;
  for (std::size_t i = layouts.size(); i < services.size(); ++i) {
    layouts.push_back({.names = {services[i].name}});
    const std::string usual = "n" + std::to_string(i + 1);
    if (std::ranges::count(services, usual, &Service::name) == 0) layouts[i].names.push_back(usual);
  }
  if (Status assigned = assign_addresses(services, layouts); !assigned) return assigned;
  server.hosts.servers = std::ssize(services);
  server.addresses.clear();
  for (NodeId node(1); node.value <= services.size(); ++node.value) {
    server.addresses.push_back(
        {node, {dotted(layouts[node.value - 1].address), scenarios::SimCluster::kClientPort}});
    if (Status opened = open_image_of(server, node); !opened) return opened;
  }
  return {};
}

void describe_services(const PreparedServer& server, scenarios::ServerSpec& spec) {
  const std::vector<Service>& services = server.file.services();
  spec.without_files.clear();
  spec.upgraded_jobs.clear();
  spec.upgraded.clear();
  std::set<NodeId> ordered;
  const auto order = [&](this const auto& self, NodeId node) -> void {
    if (!ordered.insert(node).second) return;
    const harness::Container& container = *server.file.container_of(node);
    for (const harness::Container::Need& need : container.needs) self(need.node);
    if (server.second_layouts.contains(node))
      (container.is_job ? spec.upgraded_jobs : spec.upgraded).push_back(node.value);
  };
  const auto is_volume = [](const supervisor::HostMount& mount) {
    return mount.kind == supervisor::HostMount::Kind::kOwn && !mount.is_read_only;
  };
  for (NodeId node(1); node.value <= services.size(); ++node.value) {
    if (server.file.container_of(node) == nullptr) continue;
    order(node);
    const bool has_written = server.start_ranks.contains(node) && server.start_ranks.at(node) > 0;
    if (!has_written &&
        std::ranges::none_of(server.hosts.layouts[node.value - 1].mounts, is_volume))
      spec.without_files.push_back(node.value);
  }
}

Status take_names(const harness::ServerFile& file, scenarios::Scenario& scenario) {
  const std::vector<Service>& services = file.services();
  const scenarios::Range nodes = scenario.cluster.nodes;
  if (!services.empty() && (nodes.low != nodes.high || nodes.low != std::ssize(services))) {
    return Error{Errc::kInvalid,
                 fmt::format("{0} names {1} nodes, but the run has {2}; leave out --nodes, or set "
                             "/cluster/nodes to {1} in the scenario",
                             file.path(), services.size(), nodes.high)};
  }
  std::vector<std::string> names;
  for (NodeId node(1); node.value <= nodes.high; ++node.value) names.push_back(file.name_of(node));
  std::vector<std::uint32_t>& spared = scenario.program->server->spared;
  spared.clear();
  for (const std::string& name : file.declared().spared) {
    const auto found = std::ranges::find(names, name);
    if (found == names.end()) {
      return Error{Errc::kInvalid,
                   fmt::format("{} has {} in SPARED_NODES, but its nodes are {}", file.path(),
                               for_terminal(name), fmt::join(names, ", "))};
    }
    spared.push_back(static_cast<std::uint32_t>(found - names.begin() + 1));
  }
  scenario.program->node_names = services.empty() ? std::vector<std::string>() : names;
  return {};
}

}  // namespace plumbline::servers
