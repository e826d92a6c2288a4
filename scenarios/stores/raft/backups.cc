#include "scenarios/stores/raft/backups.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "network/http1/client.h"
#include "nodes/base/hex.h"
#include "nodes/base/parse_number.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/first_log.h"
#include "nodes/replica/replica.h"
#include "nodes/service/backup/downloads.h"
#include "scenarios/stores/raft/replica_of.h"
#include "sim/disk/interruption.h"
#include "sim/world.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kBackupChecked{"backup.checked", trace::Probe::Need::kOptional};
const trace::Probe kRestoreInterrupted{"backup.restore_interrupted", trace::Probe::Need::kOptional};

constexpr const char* kUnfinishedDownload = "download";
constexpr Duration kRestoredWithin = seconds(30);

Violation violation_in(SimCluster& cluster, const char* property, std::string sentence) {
  return {.property = property,
          .sentence = std::move(sentence),
          .at = cluster.now(),
          .event = cluster.simulation().events()};
}

struct RestoredStore {
  std::optional<BackedUp> served;
  std::string problem = "its members do not answer";
  raft::GroupIdentity identity;
  Revision revision;
  bool took_damaged = false;
  bool was_interrupted = false;
};

// As after a copy that broke off, or on a bad medium. Heads and ends of files have the most rules.
Bytes damaged_copy(World& world, Bytes file) {
  constexpr std::size_t kEdgeBytes = 32;
  const auto below = [&](const char* purpose, std::size_t limit) {
    return world.random.below(Key(purpose).with(world.self.value), limit);
  };
  const bool is_at_edge = below("backup.damage_edge", 2) == 0;
  std::size_t at =
      below("backup.damage_at", is_at_edge ? std::min(kEdgeBytes, file.size()) : file.size());
  if (below("backup.damage_end", 3) == 0) at = file.size() - 1 - at;
  if (below("backup.damage_cut", 3) == 0) return file.substr(0, at);
  file[at] = static_cast<char>(file[at] ^ (1 << below("backup.damage_bit", 8)));
  return file;
}

using Command = std::function<void(World&, const replica::ReplicaOptions&)>;

// The operator repeats an interrupted restore, and empties the directory if that is refused. A
// restore that has got as far as its log is complete. The node runs `command` when it starts.
Status restore_to_end(sim::Simulation& simulation, NodeId node, const Restoring& restoring,
                      const Bytes& file, Command& command, bool& was_interrupted) {
  std::shared_ptr<sim::Interruption> interruption;
  Status done;
  command = [&](World& world, const replica::ReplicaOptions& options) {
    interruption = sim::draw_interruption(world.disk);
    const Result<Revision> restored = restoring.restore(world, options, *machine::copied(file));
    done = restored ? Status() : restored.error();
  };
  for (bool has_leftovers = false;; has_leftovers = interruption->has_struck) {
    simulation.start(node);
    was_interrupted = was_interrupted || interruption->has_struck;
    const bool has_succeeded = simulation.is_up(node) && done;
    simulation.crash(node, has_succeeded ? sim::CrashKind::kPower : sim::CrashKind::kProcess);
    if (has_succeeded || !replica::check_has_no_log(*simulation.current_image(node))) return {};
    if (interruption->has_struck) continue;
    if (!has_leftovers || done.error().code != Errc::kInvalid) return done;
    simulation.wipe_disk(node);
  }
}

// All of these clusters have the same options and addresses.
RestoredStore restore_cluster(const Restoring& restoring, const Bytes& file, std::uint32_t members,
                              std::uint64_t seed, bool tries_damaged, Duration later) {
  RestoredStore store;
  bool has_asked = false;
  replica::ReplicaOptions options;
  options.log.segment_bytes = 64 << 10;
  for (std::uint32_t i = 1; i <= members; ++i) options.members.push_back({ReplicaId(i), NodeId(i)});
  sim::Options settings;
  settings.seed = seed;
  Command command;  // none: the node starts
  sim::Simulation simulation(settings);
  for (const replica::Member& member : options.members) {
    options.self = member.replica;
    options.client_address = {name_of(member.node), SimCluster::kClientPort};
    options.log.identity.node = member.node;
    simulation.add_node(member.node, name_of(member.node),
                        [&, options](World& world) -> std::unique_ptr<Node> {
                          if (!command) return restoring.make_member(world, options);
                          command(world, options);
                          return std::make_unique<Node>();
                        });
  }
  for (const replica::Member& member : options.members) {
    simulation.step_wall_clock(member.node, later);
    command = [&](World& world, const replica::ReplicaOptions& own) {
      if (restoring.restore(world, own, *machine::copied(damaged_copy(world, file))))
        store.took_damaged = true;
    };
    if (tries_damaged) simulation.start(member.node);
    simulation.kill(member.node);
    if (store.took_damaged) return store;
    const Status restored =
        restore_to_end(simulation, member.node, restoring, file, command, store.was_interrupted);
    if (restored) continue;
    store.problem = restored.error().message();
    return store;
  }
  command = nullptr;
  simulation.add_node(NodeId(SimCluster::kFirstClient), "reader", [&](World& world) {
    world.tasks.spawn("read", [&](Yield& yield) {
      world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
      store.served = restoring.read_all(yield, world, options.client_address);
      if (store.served) store.served->is_of_one_instant = true;
      has_asked = true;
    });
    return std::make_unique<Node>();
  });
  for (const NodeId node : simulation.nodes()) simulation.start(node);
  simulation.run_until([&] { return has_asked; }, simulation.now() + kRestoredWithin);
  if (store.served) {
    const replica::Replica& last = *replica_of(simulation, NodeId(members));
    store.identity = last.group(options.group)->identity();
    store.revision = last.state().revision();
  }
  return store;
}

Revision highest_revision(SimCluster& cluster) {
  Revision highest;
  for (const Server& server : cluster.servers()) {
    const replica::Replica* const running = replica_of(cluster.simulation(), server.node);
    if (running != nullptr) highest = std::max(highest, running->state().revision());
  }
  return highest;
}

bool is_write_of_new_key(const checker::Operation& write) {
  return write.function == checker::Function::kWrite &&
         write.arguments[0] == checker::Value(std::string(write.key));
}

// A backup of one instant was taken after the call of each write that it has.
std::int64_t earliest_instant(SimCluster& cluster, const std::string& name, const BackedUp& found) {
  std::int64_t earliest = parse_number<std::int64_t>(name.substr(0, name.find('-'))).value_or(0);
  for (const checker::Operation& write : cluster.recorder().history().operations) {
    if (found.is_of_one_instant && is_write_of_new_key(write) &&
        found.values.contains(std::string(write.key)))
      earliest = std::max(earliest, write.invoked_at);
  }
  return earliest;
}

// Empty if the backup is right about this write.
std::string fault_about(const checker::Operation& write, const BackedUp& found,
                        std::int64_t earliest) {
  const std::string key(write.key);
  const bool has_key = found.values.contains(key) && found.values.at(key) == key;
  if (found.has_siblings && has_key != found.values.contains(kSiblingPrefix + key))
    return "has half of the transaction of the key " + key;
  const bool is_due = write.outcome == checker::Outcome::kOk && write.returned_at < earliest;
  if (!is_due || key < found.start || (!found.end.empty() && key >= found.end)) return "";
  const std::string when = seconds_text(TrueTime{write.returned_at});
  if (!has_key) return "lacks the key " + key + ", which was acknowledged at " + when;
  if (!found.values.contains(kDeletedPrefix + key)) return "";
  return "has the key " + (kDeletedPrefix + key) + ", which was deleted before " + when;
}

}  // namespace

void BackupLoop::operate(Yield& yield, std::uint64_t n) {
  const auto backups = static_cast<std::uint64_t>(context_.slot.spec.read_ppm);
  if (!context_.random.chance(key_for("workload.kind", n), backups)) return write_new_key(yield, n);
  const std::vector<Server>& all = context_.servers;
  back_up(yield, all[draw("backup.server", all.size())], next_name());
}

void BackupLoop::end(Yield& yield) {
  write_new_key(yield, context_.slot.next_operation++);
  back_up(yield, context_.servers[context_.slot.id % context_.servers.size()], next_name());
}

void BackupLoop::write_new_key(Yield& yield, std::uint64_t n) {
  const std::string key = pick_key(n) + "-" + std::to_string(unique_value(n));
  const std::size_t index = context_.recorder.invoked(context_.slot.id, checker::Function::kWrite,
                                                      key, {checker::Value(key)});
  const bool has_deleted = write_and_delete(yield, kDeletedPrefix + key);
  context_.recorder.answered(index, has_deleted ? write(yield, key) : checker::Outcome::kUnknown);
}

std::string BackupLoop::next_name() {
  return std::to_string(context_.recorder.now().ns) + "-c" + std::to_string(context_.slot.id);
}

void BackupLoop::keep(Yield& yield, const std::string& name, BytesView file) {
  Disk& disk = context_.world.disk;
  static_cast<void>(disk.remove(yield, kUnfinishedDownload));
  const auto opened = disk.open(yield, kUnfinishedDownload, OpenMode::kCreate);
  const bool is_kept =
      opened && (*opened)->write(yield, 0, file) && disk.rename(yield, kUnfinishedDownload, name);
  PLUMB_ASSERT(is_kept, "the disks of clients have no faults");
}

void BackupLoop::download(Yield& yield, const Server& server, const std::string& name,
                          http1::Headers headers) {
  const http1::Request get{.method = "GET", .path = backup::kPath, .headers = std::move(headers)};
  const http1::Reply reply = http1::ask(yield, context_.world, server.address, get, deadline());
  if (reply.status == 200) keep(yield, name, reply.body);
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

Violation refuse_backup(SimCluster& cluster, const std::string& name, const std::string& problem) {
  return violation_in(cluster, "backup", "the backup " + name + " cannot be restored: " + problem);
}

std::optional<BackedUp> read_archive(Yield& yield, World& world, const Address& server,
                                     const std::string& store, std::size_t head_bytes,
                                     http1::Headers headers) {
  const std::optional<Bytes> file = fetch_backup(yield, world, server, std::move(headers));
  BackedUp found;
  backup::Parser parser(store, [&](BytesView key, BytesView value) {
    if (!key.empty()) found.values.emplace(key, value.substr(head_bytes));
    return Status();
  });
  return file && parser.feed(*file) && parser.finish() ? std::optional(found) : std::nullopt;
}

std::optional<Violation> check_backup(SimCluster& cluster, const std::string& name,
                                      const BackedUp& found) {
  cluster.simulation().trace().reached(kBackupChecked);
  const std::int64_t earliest = earliest_instant(cluster, name, found);
  for (const checker::Operation& write : cluster.recorder().history().operations) {
    const std::string fault = is_write_of_new_key(write) ? fault_about(write, found, earliest) : "";
    if (fault.empty()) continue;
    return violation_in(cluster, "backup",
                        "a backup of " + seconds_text(TrueTime{earliest}) + " or later " + fault);
  }
  return std::nullopt;
}

std::optional<Violation> check_downloads(SimCluster& cluster, const Restoring& restoring) {
  std::set<raft::GroupIdentity> identities;
  const std::map<std::string, Bytes> files = downloads_of(cluster);
  Revision held = highest_revision(cluster);
  Duration later = nanoseconds(cluster.now().ns);
  for (auto next = files.rbegin(); next != files.rend(); ++next) {
    const auto& [name, file] = *next;
    const bool is_first = identities.empty();
    for (int copies = is_first ? 2 : 1; copies > 0; --copies) {
      const std::uint64_t seed =
          cluster.random().bits(Key("backup.restore").with(identities.size()));
      later = later + kRestoredWithin;
      const RestoredStore store = restore_cluster(restoring, file, is_first ? restoring.members : 1,
                                                  seed, identities.size() % 2 == 1, later);
      if (store.was_interrupted) cluster.simulation().trace().reached(kRestoreInterrupted);
      if (store.took_damaged)
        return violation_in(cluster, "backup",
                            "a damaged copy of the backup " + name + " was restored");
      if (!store.served) return refuse_backup(cluster, name, store.problem);
      if (auto lacking = check_backup(cluster, name, *store.served)) return lacking;
      if (restoring.has_revision && store.revision <= std::exchange(held, store.revision)) {
        return violation_in(cluster, "new-revisions",
                            "the store from the backup " + name + " has the revision " +
                                std::to_string(store.revision.value) +
                                ", which an earlier store had reached");
      }
      if (identities.insert(store.identity).second) continue;
      return violation_in(cluster, "restored-identity",
                          "two restored clusters have the identity " + hex16(store.identity.value));
    }
  }
  return std::nullopt;
}

std::optional<Bytes> fetch_backup(Yield& yield, World& world, const Address& server,
                                  http1::Headers headers) {
  const http1::Request get{.method = "GET", .path = backup::kPath, .headers = std::move(headers)};
  http1::Reply reply = http1::ask(yield, world, server, get, world.clock.now() + seconds(10));
  return reply.status == 200 ? std::optional(std::move(reply.body)) : std::nullopt;
}

std::optional<Bytes> describe_values(const std::optional<BackedUp>& found) {
  if (!found) return std::nullopt;
  Bytes text;
  for (const auto& [key, value] : found->values) text += key + " = " + value + "\n";
  return text;
}

Result<std::unique_ptr<Node>> restore_alone(const Restoring& restoring, NodeContext context,
                                            const Bytes& file) {
  replica::ReplicaOptions options;
  options.self = ReplicaId(context.world.self.value);
  options.members = {{options.self, context.world.self}};
  options.client_address = context.address();
  options.log.identity.node = context.world.self;
  options.log.segment_bytes = 64 << 10;
  const auto restored = restoring.restore(context.world, options, *machine::copied(file));
  if (!restored) return restored.error();
  return std::unique_ptr<Node>(restoring.make_member(context.world, options));
}

}  // namespace plumbline::scenarios
