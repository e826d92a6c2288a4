#include "scenarios/raft/backups.h"

#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "nodes/base/hex.h"
#include "nodes/base/parse_number.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/replica.h"
#include "scenarios/raft/replica_of.h"
#include "sim/world.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kBackupChecked{"backup.checked", trace::Probe::Need::kOptional};

constexpr const char* kUnfinishedDownload = "download";
constexpr Duration kRestoredWithin = seconds(30);

Violation violation_in(SimCluster& cluster, const char* property, std::string sentence) {
  return {.property = property,
          .sentence = std::move(sentence),
          .at = cluster.now(),
          .event = cluster.simulation().events()};
}

std::map<std::string, Bytes> downloads_of(SimCluster& cluster) {
  Yield& yield = Yield::never();
  std::map<std::string, Bytes> files;
  for (const ClientSlot& client : cluster.clients()) {
    if (client.spec.kind != kBackupWorkload) continue;
    const auto disk =
        cluster.simulation().current_image(NodeId(SimCluster::kFirstClient + client.id - 1));
    const auto names = disk->list(yield, "");
    for (const std::string& name : *names) {
      if (name == kUnfinishedDownload) continue;
      const auto file = disk->open(yield, name, OpenMode::kRead);
      Bytes& bytes = files[name] = Bytes(*(*file)->size(yield), '\0');
      PLUMB_ASSERT((*file)->read(yield, 0, bytes));
    }
  }
  return files;
}

struct RestoredStore {
  std::optional<BackedUp> served;
  std::string problem = "its members do not answer";
  raft::GroupIdentity identity;
};

// All of these clusters have the same options and addresses.
RestoredStore restore_cluster(const Restoring& restoring, const Bytes& file, std::uint32_t members,
                              std::uint64_t seed) {
  RestoredStore store;
  bool has_asked = false;
  replica::ReplicaOptions options;
  options.log.segment_bytes = 64 << 10;
  for (std::uint32_t i = 1; i <= members; ++i) options.members.push_back({ReplicaId(i), NodeId(i)});
  sim::Options settings;
  settings.seed = seed;
  sim::Simulation simulation(settings);
  for (const replica::Member& member : options.members) {
    options.self = member.replica;
    options.client_address = {name_of(member.node), SimCluster::kClientPort};
    options.log.identity.node = member.node;
    simulation.add_node(
        member.node, name_of(member.node), [&, options](World& world) -> std::unique_ptr<Node> {
          const auto restored = restoring.restore(world, options, *machine::copied(file));
          if (restored) return restoring.make_member(world, options);
          store.problem = restored.error().message();
          return std::make_unique<Node>();
        });
  }
  simulation.add_node(NodeId(SimCluster::kFirstClient), "reader", [&](World& world) {
    world.tasks.spawn("read", [&](Yield& yield) {
      world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
      store.served = restoring.read_all(yield, world, options.client_address);
      has_asked = true;
    });
    return std::make_unique<Node>();
  });
  for (const NodeId node : simulation.nodes()) simulation.start(node);
  simulation.run_until([&] { return has_asked; }, simulation.now() + kRestoredWithin);
  if (store.served) {
    store.identity = replica_of(simulation, NodeId(members))->group(options.group)->identity();
  }
  return store;
}

}  // namespace

void BackupLoop::operate(Yield& yield, std::uint64_t n) {
  const auto backups = static_cast<std::uint64_t>(context_.slot.spec.read_ppm);
  if (!context_.random.chance(key_for("workload.kind", n), backups)) return write_new_key(yield, n);
  const std::vector<Server>& all = context_.servers;
  back_up(yield, all[context_.random.below(key_for("backup.server", n), all.size())], next_name());
}

void BackupLoop::end(Yield& yield) {
  write_new_key(yield, context_.slot.next_operation++);
  back_up(yield, context_.servers[context_.slot.id % context_.servers.size()], next_name());
}

void BackupLoop::write_new_key(Yield& yield, std::uint64_t n) {
  const std::string key = pick_key(n) + "-" + std::to_string(unique_value(n));
  const std::size_t index = context_.recorder.invoked(context_.slot.id, checker::Function::kWrite,
                                                      key, {checker::Value(key)});
  context_.recorder.answered(index, write(yield, key));
}

std::string BackupLoop::next_name() {
  return std::to_string(context_.recorder.now().ns) + "-c" + std::to_string(context_.slot.id);
}

Instant BackupLoop::deadline() const {
  return context_.world.clock.now() + milliseconds(context_.slot.spec.timeout_ms);
}

void BackupLoop::keep(Yield& yield, const std::string& name, BytesView file) {
  Disk& disk = context_.world.disk;
  static_cast<void>(disk.remove(yield, kUnfinishedDownload));
  const auto opened = disk.open(yield, kUnfinishedDownload, OpenMode::kCreate);
  const bool is_kept =
      opened && (*opened)->write(yield, 0, file) && disk.rename(yield, kUnfinishedDownload, name);
  PLUMB_ASSERT(is_kept, "the disks of clients have no faults");
}

std::optional<Violation> check_backup(SimCluster& cluster, const std::string& name,
                                      const BackedUp& found) {
  cluster.simulation().trace().reached(kBackupChecked);
  const std::int64_t began = parse_number<std::int64_t>(name.substr(0, name.find('-'))).value_or(0);
  for (const checker::Operation& write : cluster.recorder().history().operations) {
    const std::string key(write.key);
    const bool is_due = write.function == checker::Function::kWrite &&
                        write.arguments[0] == checker::Value(key) &&
                        write.outcome == checker::Outcome::kOk && write.returned_at < began;
    if (!is_due || key < found.start || (!found.end.empty() && key >= found.end)) continue;
    if (found.values.contains(key) && found.values.at(key) == key) continue;
    return violation_in(cluster, "backup",
                        "the backup that began at " + seconds_text(TrueTime{began}) +
                            " lacks the key " + key + ", which was acknowledged at " +
                            seconds_text(TrueTime{write.returned_at}));
  }
  return std::nullopt;
}

std::optional<Violation> check_downloads(SimCluster& cluster, const Restoring& restoring) {
  std::set<raft::GroupIdentity> identities;
  const std::map<std::string, Bytes> files = downloads_of(cluster);
  for (const auto& [name, file] : files) {
    const bool is_first = identities.empty();
    for (int copies = is_first ? 2 : 1; copies > 0; --copies) {
      const std::uint64_t seed =
          cluster.random().bits(Key("backup.restore").with(identities.size()));
      const RestoredStore store =
          restore_cluster(restoring, file, is_first ? restoring.members : 1, seed);
      if (!store.served) {
        return violation_in(cluster, "backup",
                            "the backup " + name + " cannot be restored: " + store.problem);
      }
      if (auto lacking = check_backup(cluster, name, *store.served)) return lacking;
      if (identities.insert(store.identity).second) continue;
      return violation_in(cluster, "restored-identity",
                          "two restored clusters have the identity " + hex16(store.identity.value));
    }
  }
  return std::nullopt;
}

}  // namespace plumbline::scenarios
