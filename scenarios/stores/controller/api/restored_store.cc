#include "scenarios/stores/controller/api/restored_store.h"

#include <memory>
#include <utility>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/controller/namespaces/tables.h"
#include "nodes/controller/node.h"
#include "nodes/controller/restore.h"
#include "nodes/storage/sqlite_store.h"
#include "scenarios/stores/controller/api/client.h"
#include "scenarios/stores/raft/replica_of.h"

namespace plumbline::scenarios::api {
namespace {

constexpr NodeId kMember(1);
constexpr NodeId kClient(101);
constexpr Duration kUsedFor = seconds(2);
constexpr Duration kEndsWithin = seconds(40);

sim::Options seeded(std::uint64_t seed) {
  sim::Options options;
  options.seed = seed;
  options.clock.drift_ppm_max = 0;
  return options;
}

// Cuts the file, or flips a bit in its header or anywhere.
Bytes damaged(Bytes file, std::uint64_t seed) {
  const std::size_t at = mix(seed) % (seed % 3 == 0 ? 32 : file.size());
  file[at] = static_cast<char>(file[at] ^ 1);
  return seed % 4 == 0 ? file.substr(0, at) : file;
}

class RestoredStore {
 public:
  RestoredStore(const Audit& old, std::uint64_t seed)
      : old_(old), seed_(seed), simulation_(seeded(seed)) {
    options_.self = ReplicaId(1);
    options_.members = {{options_.self, kMember}};
    options_.client_address = servers_.front().address;
    options_.log.identity.node = kMember;
    options_.log.segment_bytes = 64 << 10;
  }

  std::optional<std::string> check() {
    std::optional<std::string> problem;
    simulation_.add_node(kMember, "restored", [&](World& world) -> std::unique_ptr<Node> {
      problem = restore(world);
      if (!audit_) return std::make_unique<Node>();
      return std::make_unique<controller::Node>(world, options_, old_.options());
    });
    simulation_.add_node(kClient, "c1", [this](World& world) {
      return make_client(
          {world, slot_, recorder_, simulation_.random(), scenario_, servers_, is_over_});
    });
    simulation_.set_after_event([this](NodeId node) {
      if (audit_ && node == kMember && replica_of(simulation_, node))
        audit_->observe(node, *replica_of(simulation_, node));
    });
    while (!audit_) {
      if (has_tried_damaged_) simulation_.kill(kMember);
      simulation_.start(kMember);
      simulation_.run_for(milliseconds(1));
      if (problem) return problem;
    }
    simulation_.start(kClient);
    simulation_.run_for(kUsedFor);
    is_over_ = true;
    simulation_.run_until([this] { return slot_.done; }, simulation_.now() + kEndsWithin);
    if (recorder_.objection()) return "after a restore, " + recorder_.objection()->sentence;
    if (!slot_.done) return "a restored store does not serve all requests";
    return std::nullopt;
  }

 private:
  // The first start gets a damaged file, and the second one the backup.
  std::optional<std::string> restore(World& world) {
    const Audit::Backup& backup = *old_.backup;
    const auto restore_from = [&](const Bytes& file) {
      return controller::restore_store(world, options_, *machine::copied(file));
    };
    if (!std::exchange(has_tried_damaged_, true)) {
      if (restore_from(damaged(backup.file, seed_))) return "a damaged backup was restored";
      return std::nullopt;
    }
    const Result<Revision> base = restore_from(backup.file);
    if (!base) return "a backup cannot be restored: " + base.error().message();
    if (restore_from(backup.file)) return "a backup was restored over an existing store";
    if (*base <= old_.model().now().revision) return "a restored store uses old revisions again";

    const auto copy =
        storage::SqliteStore::load(Yield::never(), world, "copy", *machine::copied(backup.file));
    const Index index = namespaces::Tables((*copy)->database()).position().applied.value;
    if (index < backup.from || index > backup.to) {
      return "a backup has the state after entry " + std::to_string(index) + ", but entry " +
             std::to_string(backup.from) + " was committed when it began";
    }
    audit_.emplace(simulation_, scenario_, recorder_, old_.options(),
                   Model(old_.model(), index, *base));
    audit_->sessions = old_.sessions;
    audit_->session_writes = old_.session_writes;
    return std::nullopt;
  }

  const Audit& old_;
  const std::uint64_t seed_;
  const Scenario scenario_ = {};
  const std::vector<Server> servers_ = {{kMember, {"restored", 7070}}};
  replica::ReplicaOptions options_;
  ClientSlot slot_{.id = 1, .spec = {.operations = 40, .attempt_ms = 3000}};
  bool has_tried_damaged_ = false;
  bool is_over_ = false;
  Recorder recorder_{[this] { return simulation_.now(); }};
  std::optional<Audit> audit_;
  sim::Simulation simulation_;  // last, because its nodes refer to the other members
};

}  // namespace

std::optional<std::string> check_restored_store(const Audit& old, std::uint64_t seed) {
  return RestoredStore(old, seed).check();
}

}  // namespace plumbline::scenarios::api
