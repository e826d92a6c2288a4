#include "scenarios/stores/etcd/workloads/snapshots_workload.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "nodes/base/parse_number.h"
#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/members/sole_member.h"
#include "nodes/etcd/node.h"
#include "nodes/etcd/state/engine_backend.h"
#include "nodes/etcd/state/machine.h"
#include "scenarios/stores/etcd/clients/judging_loop.h"
#include "scenarios/stores/raft/replica_of.h"

namespace plumbline::scenarios {
namespace {

constexpr const char* kSnapshotsWorkload = "snapshots";

checker::mvcc::KvRequest read_of_snapshot() {
  static constexpr std::string_view kFirstKey{"\0", 1};
  return {.keys = {kFirstKey, kFirstKey}};
}

// The name of a file is the index of its operation.
class SnapshotSaver final : public JudgingLoop {
 public:
  explicit SnapshotSaver(ClientContext context) : JudgingLoop(context) {}

 private:
  void act(Yield& yield) override {
    if (context_.scenario.option("engine") == 0) return;
    ask(yield, range(0));
    move_to_any_server();
    const std::size_t index =
        context_.recorder.invoked(context_.slot.id, checker::Function::kKv, "",
                                  {checker::mvcc::to_value(read_of_snapshot())});
    const std::optional<Bytes> snapshot = download(yield);
    context_.recorder.answered(index, checker::Outcome::kUnknown);
    if (!snapshot) return;
    const auto file =
        context_.world.disk.open(Yield::never(), std::to_string(index), OpenMode::kCreate);
    PLUMB_ASSERT(file && (*file)->write(Yield::never(), 0, *snapshot));
  }

  void end(Yield& /*yield*/) override {}

  // The hash follows the piece after which no bytes remain.
  std::optional<Bytes> download(Yield& yield) {
    const auto stream =
        open_stream(yield, context_.world, server().address, "/etcdserverpb.Maintenance/Snapshot",
                    call_options(seconds(1)), store_.client().json_style());
    stream->write(yield, "");
    Bytes file;
    std::optional<std::uint64_t> remaining;
    while (const std::optional<Bytes> message = stream->read(yield)) {
      etcdserverpb::SnapshotResponse piece;
      piece.ParseFromString(*message);
      file += piece.blob();
      if (remaining == 0U) return file;
      expect(!remaining || remaining == piece.blob().size() + piece.remaining_bytes(), "backup",
             "has miscounted the remaining bytes of a snapshot");
      remaining = piece.remaining_bytes();
    }
    expect(!stream->wait_for_status(yield).ok(), "backup", "has sent a snapshot without its hash");
    return std::nullopt;
  }
};

// One of three members that are restored from a snapshot. It is then made the only member.
class RestoredMember {
 public:
  RestoredMember(const Bytes& file, std::uint64_t seed) : simulation_(seeded(seed)), seed_(seed) {
    replica_.log.segment_bytes = 64 << 10;
    for (const std::uint32_t i : {1, 2, 3}) replica_.members.push_back({ReplicaId(i), NodeId(i)});
    replica_.self = ReplicaId(kNode.value);
    replica_.log.identity.node = kNode;
    replica_.client_address = {name_of(kNode), SimCluster::kClientPort};
    simulation_.add_node(kNode, name_of(kNode), [&](World& world) -> std::unique_ptr<Node> {
      problem = restore(world, file);
      if (problem) return std::make_unique<Node>();
      return std::make_unique<etcd::Node>(world, replica_, options_);
    });
    simulation_.start(kNode);
    simulation_.run_until([&] { return problem || has_new_history(); },
                          simulation_.now() + seconds(10));
    if (!problem && !has_new_history()) problem = "does not hide the revisions of the old store";
  }

  std::optional<std::string> problem;
  KvAnswer keys;

 private:
  static constexpr NodeId kNode{1};

  static sim::Options seeded(std::uint64_t seed) {
    sim::Options options;
    options.seed = seed;
    return options;
  }

  std::optional<std::string> restore(World& world, const Bytes& file) {
    const auto restore_from = [&](const Bytes& bytes) {
      return etcd::restore_store(world, replica_, options_, *machine::copied(bytes));
    };
    Bytes changed = file;
    changed[file.size() - 1 - seed_ % 512] ^= 1;
    if (restore_from(changed) || restore_from(file.substr(1))) return "accepts a damaged copy";
    const Result<Revision> revision = restore_from(file);
    if (!revision) return "fails: " + revision.error().message();
    if (restore_from(file)) return "overwrites an existing store";
    bool is_clean = false;
    world.workers.run(Yield::never(), [&] { is_clean = read_records(world); });
    keys.revision = mvcc::number_of(*revision);
    if (!is_clean) return "keeps alarms, members or the remaining times of leases";
    const Result<bool> alone = etcd::become_sole_member(world, replica_);
    if (!alone) return "gives a log that cannot be continued: " + alone.error().message();
    return std::nullopt;
  }

  // Leases may expire as soon as the member runs, so the keys are read before. Returns false if
  // there are records that belong to the old cluster.
  bool read_records(World& world) {
    const auto engine = storage::Engine::open(Yield::never(), world, etcd::Node::kDirectory,
                                              {.group_of = mvcc::group_in});
    PLUMB_ASSERT(engine, "a restored store cannot be opened");
    etcd::EngineBackend records(**engine);
    mvcc::Store store(records);
    const auto all =
        etcd::execute(store, {etcd::Method::kRange, scenarios::to_wire(read_of_snapshot())});
    keys = from_wire(checker::mvcc::RequestKind::kRange, all.value().value.value()).value();
    return etcd::Alarms(records).all().empty() && store.checkpoints().empty() &&
           etcd::Members(records).find(replica_.self) == nullptr;
  }

  // Clients may have seen revisions after that of the snapshot, which must not be used again.
  bool has_new_history() const {
    constexpr std::int64_t kRevisionsOfRunMax = 1'000'000;
    const replica::Replica* const member = replica_of(simulation_, kNode);
    return member != nullptr && etcd::machine_of(*member->group(replica_.group)).compacted() >
                                    keys.revision + kRevisionsOfRunMax;
  }

  replica::ReplicaOptions replica_;
  const etcd::Options options_{
      .engine = storage::EngineOptions{.flush_bytes = 64 << 10, .cache_bytes = 64 << 10}};
  sim::Simulation simulation_;
  std::uint64_t seed_;
};

}  // namespace

Workload snapshots_workload() {
  return {
      kSnapshotsWorkload,
      "saves snapshots beside other workloads; the simulator restores them and checks their keys",
      [](ClientContext context) { return std::make_unique<SnapshotSaver>(context); }};
}

void restore_snapshots(SimCluster& cluster) {
  Yield& yield = Yield::never();
  for (const ClientSlot& client : cluster.clients()) {
    if (client.spec.kind != kSnapshotsWorkload) continue;
    const auto disk =
        cluster.simulation().current_image(NodeId(SimCluster::kFirstClient + client.id - 1));
    const auto names = disk->list(yield, "");
    for (const std::string& name : *names) {
      const auto file = disk->open(yield, name, OpenMode::kRead);
      Bytes bytes(*(*file)->size(yield), '\0');
      PLUMB_ASSERT((*file)->read(yield, 0, bytes));
      const std::size_t index = parse_number<std::size_t>(name).value();
      const RestoredMember member(bytes,
                                  cluster.random().bits(Key("snapshot.restore").with(index)));
      if (member.problem)
        return cluster.recorder().object(
            "backup", "restoring the snapshot of operation " + name + " " + *member.problem);
      checker::Operation& read = cluster.recorder().history().operations.at(index);
      read.outcome = checker::Outcome::kOk;
      read.results = {member.keys.response};
      read.revision = member.keys.revision;
      read.set_note("the keys of a restored snapshot");
    }
  }
}

}  // namespace plumbline::scenarios
