#include "real/plumbd/stores/etcd/mvcc_driver.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "nodes/etcd/members/sole_member.h"
#include "real/console/nodes.h"
#include "real/plumbd/descriptors.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/replica_process.h"
#include "real/plumbd/stores/etcd/membership_file.h"

namespace plumbline::process {
namespace {

// A removed member still answers the request that has removed it.
constexpr Duration kEndRemovedAfter = seconds(1);

}  // namespace

Status MvccDriver::open() {
  const std::optional<Naming>& naming = settings().naming;
  Result<membership::Membership> stored = read_membership(settings().data);
  if (!stored && stored.error().code != Errc::kNotFound) return stored.error();
  if (!stored && naming) {
    const Status written = write_membership(settings().data, naming->membership);
    if (!written) return written;
  }
  if (!stored) stored = naming ? naming->membership : membership::Membership();
  Rosters::Ports ports;
  ports.listed = [this](const startup::Book& roster) {
    host().finder->set_roster(roster, finds_peers());
  };
  ports.peers = [this] { return host().book; };
  ports.removed = [this] { report_removal(); };
  ports.has_lost_data = [this] {
    if (!settings().options.heals) refuse_lost_data();
  };
  rosters_ = std::make_unique<Rosters>(host().machine.world(), settings().data, std::move(*stored),
                                       std::move(ports));
  if (naming) return {};
  for (const auto& [node, address] : host().book) rosters_->pin(node, address);
  return {};
}

void MvccDriver::update_rosters() {
  rosters_->update();
  host().loop.after(Rosters::kUpdateEvery, [this] { update_rosters(); });
}

// As in etcd, a member with its flags ends. Any other waits for its operator, as in all stores.
void MvccDriver::report_removal() {
  warn("has been permanently removed from the cluster; delete its data");
  if (!settings().naming) return;
  host().loop.after(kEndRemovedAfter, [this] { host().loop.stop(); });
}

void MvccDriver::refuse_lost_data() {
  leave(Exit::kUsage, lost_data_line(settings().options.name, replica().options().self.value));
}

Status MvccDriver::force_new_cluster() {
  const Result<bool> changed = etcd::become_sole_member(host().machine.world(), settings().options);
  if (!changed) return changed.error();
  if (*changed) warn("has removed all other members");
  return {};
}

std::unique_ptr<replica::Replica> MvccDriver::make_node(World& world,
                                                        replica::ReplicaOptions options) {
  etcd::Options mvcc = settings().mvcc;
  if (mvcc.engine) mvcc.engine->open_tables_max = descriptors_for_tables(options.clients_max);
  if (settings().tls.peers.has_certificate()) mvcc.members.peer_scheme = "https://";
  if (settings().tls.clients.has_certificate() &&
      std::ranges::count(settings().plain_client_addresses, options.client_address) == 0) {
    mvcc.members.client_scheme = "https://";
  }
  mvcc.maintenance.free_bytes = [data = settings().data]() -> std::uint64_t {
    std::error_code failed;
    const std::filesystem::space_info space = std::filesystem::space(data, failed);
    return failed ? 0 : space.available;
  };
  mvcc.members.changed = [this] { rosters_->update(); };
  auto node = console::make_mvcc(world, std::move(options), mvcc, settings().console);
  node_ = node.get();
  rosters_->follow(*replica().group(settings().options.group));
  return node;
}

Status MvccDriver::before_ready() {
  for (const etcd::Url& url : settings().metrics_urls) {
    auto listener = host().machine.listen_aside(url.address, url.is_https);
    if (!listener) return listener.error();
    node_->service().monitor().serve_at(std::move(*listener));
  }
  return {};
}

void MvccDriver::report(const real::Meters& meters, service::MetricsText& text) {
  report_as_etcd(meters, text);
  std::set<NodeId> members;
  for (const auto& seat : replica().core()->configuration().seats) members.insert(seat.node);
  report_pings_as_etcd(meters, members, text);
}

void MvccDriver::before_halt(const std::string& reason) {
  if (!settings().naming || settings().options.heals || !replica().has_forgotten()) return;
  warn("refuses to take part: " + reason);
  refuse_lost_data();
}

void MvccDriver::warn(const std::string& what) const {
  log_notice(host().machine.world().self, {Notice::Level::kWarning, what});
}

}  // namespace plumbline::process
