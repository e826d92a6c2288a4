#include "scenarios/run/restore_check.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "scenarios/run/reload_check.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kRestoredIsEqual{"run.restored_store_compared", trace::Probe::Need::kOptional};

constexpr Duration kAskStoreAgainAfter = milliseconds(100);
constexpr Duration kStoreAnswersWithin = seconds(15);
constexpr Duration kRestoreCheckMax = seconds(120);

}  // namespace

bool RestoreCheck::applies_to(const SimCluster& cluster) {
  return cluster.scenario().strict && cluster.scenario().restore && cluster.system().restorable &&
         cluster.nodes().back() < kSaver;
}

RestoreCheck::RestoreCheck(SimCluster& cluster)
    : cluster_(cluster),
      store_(*cluster.system().restorable),
      restored_{{kRestored, {name_of(kRestored), SimCluster::kClientPort}}} {
  sim::Simulation& simulation = cluster.simulation();
  simulation.add_node(kSaver, "saver", [this](World& world) {
    if (step_ == Step::kSaving)
      world.tasks.spawn("save", [this, &world](Yield& yield) { save_and_compare(yield, world); });
    return std::make_unique<Node>();
  });
  simulation.add_node(kRestored, name_of(kRestored), [this](World& world) {
    if (!backup_) return std::make_unique<Node>();
    auto made = store_.restore({world, cluster_.scenario(), restored_}, *backup_);
    if (made) return std::move(*made);
    fail("a backup cannot be restored: " + made.error().message());
    return std::make_unique<Node>();
  });
}

void RestoreCheck::advance() {
  if (step_ == Step::kIdle) return begin();
  if (step_ == Step::kEqual) return let_clients_go_on();
  if (step_ == Step::kGoingOn && cluster_.all_clients_done()) step_ = Step::kDone;
  if (step_ != Step::kSaved) return;
  step_ = Step::kComparing;
  cluster_.simulation().kill(kRestored);
  cluster_.simulation().start(kRestored);
}

void RestoreCheck::begin() {
  if (std::ranges::any_of(cluster_.scenario().faults, &Fault::stays)) return skip("a fault stays");
  for (const Server& server : cluster_.servers()) {
    if (cluster_.is_up(server.node) && cluster_.is_in_service(server.node))
      former_.push_back(server);
  }
  if (former_.empty()) return skip("no node is in service");
  step_ = Step::kSaving;
  cluster_.simulation().kill(kSaver);
  cluster_.simulation().start(kSaver);
  cluster_.at(cluster_.now() + kRestoreCheckMax,
              [this] { fail("a backup, or a client of the restored store, does not end"); });
}

std::optional<Bytes> RestoreCheck::insist(Yield& yield, World& world, const Restorable::Ask& ask,
                                          const std::vector<Server>& servers) const {
  std::size_t attempt = 0;
  for (const Instant end = world.clock.now() + kStoreAnswersWithin; world.clock.now() < end;) {
    world.tasks.sleep_until(yield, world.clock.now() + kAskStoreAgainAfter);
    const Address& server = servers[++attempt % servers.size()].address;
    if (auto answer = ask(yield, world, cluster_.scenario(), server)) return answer;
  }
  return std::nullopt;
}

void RestoreCheck::save_and_compare(Yield& yield, World& world) {
  const std::optional<Bytes> saved = insist(yield, world, store_.describe, former_);
  if (!saved) return fail("at rest, no node shows its data");
  operations_before_ = cluster_.recorder().history().operations.size();
  backup_ = insist(yield, world, store_.back_up, former_);
  if (!backup_) return fail("at rest, no node gives a backup");
  step_ = Step::kSaved;
  const auto shown = insist(yield, world, store_.describe, restored_);
  if (!shown) return fail("a restored store does not show its data");
  if (shown == saved) {
    world.trace.reached(kRestoredIsEqual);
    step_ = Step::kEqual;
    has_compared_ = true;
    return;
  }
  // Keys expire without clients.
  if (insist(yield, world, store_.describe, former_) != saved) return skip("the store has changed");
  fail("a restore has changed the store: " + describe_difference(*saved, *shown));
}

void RestoreCheck::let_clients_go_on() {
  // A referee records what expires in the former store. The backup lacks that part of the history.
  if (cluster_.recorder().history().operations.size() != operations_before_)
    return skip("the store has changed");
  step_ = Step::kGoingOn;
  for (const NodeId node : cluster_.nodes()) cluster_.simulation().kill(node);
  // Both follow the former nodes.
  cluster_.recorder().reference().reset();
  cluster_.recorder().umpire() = nullptr;
  for (const ClientSlot& client : cluster_.clients()) {
    if (store_.goes_on(cluster_.scenario(), client.spec.kind))
      cluster_.continue_client(client.id, restored_.front());
  }
}

void RestoreCheck::skip(const char* why) {
  cluster_.excuses().skip(std::string("a restore, because ") + why);
  step_ = Step::kDone;
}

void RestoreCheck::fail(const std::string& sentence) {
  cluster_.recorder().object("restored-store", sentence);
  step_ = Step::kDone;
}

}  // namespace plumbline::scenarios
