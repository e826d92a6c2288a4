#include "scenarios/run/sim_cluster.h"

#include <algorithm>

#include "nodes/world/memory_budget.h"
#include "scenarios/run/fault_text.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/peer_ports.h"
#include "scenarios/run/short_status.h"
#include "scenarios/run/sim_directory.h"
#include "scenarios/run/sim_moments.h"
#include "scenarios/run/stuck.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/workload/stalling_streams.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/trace/text_mask.h"
#include "sim/trace/trace_details.h"

namespace plumbline::scenarios {
namespace {

constexpr trace::Kind kFaultStarted{"fault.started", "fault {a} begins: {b:name}"};
constexpr trace::Kind kFaultEnded{"fault.ended", "fault {a} ends: {b:name}"};
// Of operations, which a client may have used without counting them.
constexpr std::uint64_t kNumbersAtEnd = 10;
constexpr trace::Kind kClientRestarted{"client.restarted", "client {a} restarts"};

sim::DamageKind damage_of(FaultKind kind) {
  switch (kind) {
    case FaultKind::kLostWrite: return sim::DamageKind::kLostWrite;
    case FaultKind::kMisdirectedWrite: return sim::DamageKind::kMisdirectedWrite;
    case FaultKind::kStaleRead: return sim::DamageKind::kStaleRead;
    default: break;
  }
  PLUMB_ASSERT(false, std::string(name_of(kind)) + " damages no disk call");
  return sim::DamageKind::kRot;
}

}  // namespace

SimCluster::SimCluster(const System& system, const Scenario& scenario, sim::Options options)
    : system_(system),
      scenario_(scenario),
      simulation_(std::move(options)),
      memory_(simulation_, static_cast<std::size_t>(scenario.cluster.memory_kib.low) << 10),
      recorder_([this] {
        recorded_events_[simulation_.now()] = simulation_.events();
        return simulation_.now();
      }) {
  sim::text_mask = scenario.subject().is_foreign ? inputs::masked : nullptr;
  const std::int64_t all = scenario.cluster.nodes.low + scenario.cluster.spares.low;
  for (std::int64_t i = 1; i <= all; ++i) {
    const NodeId node(static_cast<std::uint32_t>(i));
    nodes_.push_back(node);
    servers_.push_back({node, {scenario.node_name(node.value), kClientPort}});
    const auto ports = std::make_shared<std::optional<PeerPorts>>();
    simulation_.add_node(node, scenario.node_name(node.value), [this, ports](World& world) {
      excuses_.note_start(world.self);
      // A node may find its damage long after the fault, and then restarts by itself.
      if (disk_was_damaged(world.self)) excuses_.note_handling(world.self);
      if (keeps_identity(system_, scenario_)) {
        open_directory(world, *simulation_.current_image(world.self), system_.name);
      }
      memory_.give_budget(world);
      plumbline::memory_of(world)->set_counts(
          {.calls = static_cast<std::size_t>(scenario_.cluster.calls_max.low),
           .stacks = static_cast<std::size_t>(scenario_.cluster.stacks_max.low)});
      if (scenario_.network.peer_ports_only.low == 0) return make_node(world);
      return make_node(ports->emplace(world, servers_).world());
    });
  }
  add_clients();
  moments_ = make_moments(*this);
  recorder_.umpire() = &excuses_;
  excuses_.note_handling();
}

std::uint64_t SimCluster::event_recorded_at(TrueTime time) const {
  const auto found = recorded_events_.find(time);
  return found == recorded_events_.end() ? 0 : found->second;
}

std::unique_ptr<Node> SimCluster::make_node(World& world) {
  return system_.make_node({world, scenario_, servers_});
}

std::unique_ptr<Node> SimCluster::make_client(const Workload& workload, ClientContext context) {
  return make_client_with_stalls(workload, context);
}

void SimCluster::add_clients() {
  slots_ = client_slots(scenario_);
  servers_of_clients_ = servers_;
  for (ClientSlot& slot : slots_) {
    const Workload* const workload = system_.find_workload(slot.spec.kind);
    PLUMB_ASSERT(workload != nullptr, "a drawn scenario has known workloads: " + slot.spec.kind);
    simulation_.add_node(NodeId(kFirstClient + slot.id - 1), "c" + std::to_string(slot.id),
                         [this, workload, &slot](World& world) {
                           return make_client(
                               *workload, {world, slot, recorder_, simulation_.random(), scenario_,
                                           servers_of_clients_, faults_over_});
                         });
  }
}

void SimCluster::start_everything() {
  // Store nodes may have reasons not to be started; what others have added has none.
  for (const NodeId node : simulation_.nodes()) {
    const bool stores = std::find(nodes_.begin(), nodes_.end(), node) != nodes_.end();
    stores ? start(node) : simulation_.start(node);
  }
}

bool SimCluster::all_clients_done() const {
  return std::all_of(slots_.begin(), slots_.end(),
                     [](const ClientSlot& slot) { return slot.done; });
}

bool SimCluster::can(FaultKind kind) const {
  return family_of(kind) != FaultFamily::kMembership && kind != FaultKind::kLeaderHunt &&
         kind != FaultKind::kSiblingDisk && kind != FaultKind::kPreempt &&
         kind != FaultKind::kCrashAtCall && kind != FaultKind::kReplace &&
         kind != FaultKind::kUpgrade;
}

void SimCluster::at(TrueTime when, UniqueFunction<void()> call) {
  simulation_.schedule(when, std::move(call));
}

void SimCluster::terminate(NodeId node) {
  if (!simulation_.is_up(node) || !ending_.insert(node).second) return;
  excuses_.note_handling(node);
  wind_down(node, [this, node] { simulation_.kill(node); });
}

void SimCluster::kill_in_disk_call(NodeId node) {
  simulation_.crash_in_disk_call(node, sim::CrashKind::kProcess);
}

void SimCluster::set_processor_percent(NodeId node, std::uint64_t percent) {
  PLUMB_ASSERT(percent > 0 && percent <= 100);
  with_slow_processor_.erase(node);
  if (percent < 100) with_slow_processor_.insert(node);
  simulation_.set_processor(node, percent);
}

void SimCluster::set_link(NodeId from, NodeId to, const LinkFault& fault) {
  link_changes_[{from, to}] = now();
  simulation_.set_link(from, to,
                       {.blocked = fault.blocked,
                        .clogged = fault.clogged,
                        .extra_delay_max = fault.delay_extra_max,
                        .loss_ppm = static_cast<std::uint32_t>(fault.loss_ppm),
                        .duplicate_ppm = static_cast<std::uint32_t>(fault.duplicate_ppm)});
}

void SimCluster::set_clock_drift(NodeId node, std::int64_t ppm) {
  const auto own = own_drift_.emplace(node, simulation_.clock_rate(node)).first->second;
  simulation_.set_clock_rate(node, ppm == 0 ? own : ppm);
}

void SimCluster::freeze_wall_clock(NodeId node, bool frozen) {
  if (frozen) {
    simulation_.freeze_wall_clock(node);
  } else {
    simulation_.unfreeze_wall_clock(node);
  }
}

void SimCluster::set_disk_fault(NodeId node, const DiskFault& fault) {
  const bool harmless = fault.write_error_ppm == 0 && fault.read_error_ppm == 0 &&
                        fault.sync_error_ppm == 0 && fault.call_error_ppm == 0 && !fault.full &&
                        !fault.other_program;
  if (!harmless) tormented_.insert(node);
  with_disk_fault_.erase(node);
  if (!harmless || fault.slow_percent > 100) with_disk_fault_.insert(node);
  if (fault.reuses_space && limited_.insert(node).second)
    simulation_.set_disk_capacity(node, simulation_.disk(node).reserved());
  if (!fault.reuses_space && limited_.erase(node) != 0) {
    const auto kib = static_cast<std::uint64_t>(scenario().disk.capacity_kib.low);
    simulation_.set_disk_capacity(node, kib == 0 ? UINT64_MAX : kib << 10);
  }
  std::optional<sim::OtherProgram> program;
  if (const auto& taking = fault.other_program) program = {taking->every, taking->floor_bytes};
  simulation_.set_other_program(node, program);
  simulation_.set_disk_faults(node,
                              {.read_error_ppm = static_cast<std::uint32_t>(fault.read_error_ppm),
                               .write_error_ppm = static_cast<std::uint32_t>(fault.write_error_ppm),
                               .sync_error_ppm = static_cast<std::uint32_t>(fault.sync_error_ppm),
                               .full = fault.full && !fault.reuses_space,
                               .lying_sync = fault.lies_about_sync,
                               .slow_percent = fault.slow_percent,
                               .call_error_ppm = static_cast<std::uint32_t>(fault.call_error_ppm)});
}

bool SimCluster::disk_was_tormented(NodeId node) const { return tormented_.count(node) != 0; }

std::uint64_t SimCluster::damages(NodeId node) const {
  const std::vector<sim::Damage>& all = simulation_.damages();
  const auto count = std::count_if(all.begin(), all.end(),
                                   [&](const sim::Damage& damage) { return damage.node == node; });
  return static_cast<std::uint64_t>(count) + (disk_was_wiped(node) ? 2 : 0);
}

bool SimCluster::rot(NodeId node, Structure where, const Key& which) {
  // There may be none of that structure yet; something else is damaged then.
  return simulation_.rot(node, which, area_of(where)) ||
         simulation_.rot(node, which, area_of(Structure::kAny));
}

void SimCluster::damage_next_call(NodeId node, FaultKind kind, Structure where, const Key& which) {
  // What a node has nothing of it does not read when it starts.
  const bool nothing = kind == FaultKind::kStaleRead && !has_any(node, where);
  simulation_.damage_next_call(node, damage_of(kind), which,
                               area_of(nothing ? Structure::kAny : where));
}

bool SimCluster::was_damaged(const Key& which) const {
  const std::vector<sim::Damage>& damages = simulation_.damages();
  return std::any_of(damages.begin(), damages.end(),
                     [hash = which.hash()](const auto& damage) { return damage.which == hash; });
}

void SimCluster::wipe(NodeId node) {
  empty_disk(node);
  wiped_.insert(node);
}

void SimCluster::empty_disk(NodeId node) {
  simulation_.kill(node);  // it may still be winding down
  end_mistake(node, /*undo=*/true);
  old_copies_.erase(node);
  simulation_.wipe_disk(node);
  wiped_.erase(node);
}

void SimCluster::start(NodeId node) {
  // One that is still about to end is not waited for.
  if (ending_.erase(node) > 0) simulation_.kill(node);
  if (!may_start(node)) return;
  if (!simulation_.is_up(node)) excuses_.note_handling(node);
  simulation_.start(node);
}

void SimCluster::restart_client(std::uint32_t client) {
  if (client == 0 || client > slots_.size()) return;
  const NodeId node(kFirstClient + client - 1);
  simulation_.tell(kClientRestarted, client);
  simulation_.kill(node);
  recorder_.process_ended(client);
  simulation_.start(node);
}

void SimCluster::recall_client(std::uint32_t client) {
  ClientSlot& slot = slots_.at(client - 1);
  slot.done = false;
  slot.next_operation += kNumbersAtEnd;
  slot.spec.think_ms = 1;
  restart_client(client);
}

void SimCluster::continue_client(std::uint32_t client, const Server& server) {
  std::ranges::fill(servers_of_clients_, server);
  ClientSlot& slot = slots_.at(client - 1);
  slot.spec.operations = static_cast<std::int64_t>(slot.next_operation + 2 * kNumbersAtEnd);
  recall_client(client);
}

void SimCluster::fault_started(const Fault& fault) {
  simulation_.tell(kFaultStarted, fault.id, simulation_.trace().name(name_of(fault.kind)));
  if (sim::TraceDetails* details = simulation_.trace().details()) {
    details->remarks[simulation_.trace().total() - 1] =
        describe_extent(fault, scenario_) +
        (fault.trigger ? ", " + describe_meeting(fault, moments_->met_by(fault.id)) : "");
  }
  periods_.push_back({.fault = fault, .started = now(), .ended = TrueTime::never()});
}

void SimCluster::fault_ended(const Fault& fault, bool struck) {
  simulation_.tell(kFaultEnded, fault.id, simulation_.trace().name(name_of(fault.kind)));
  for (FaultPeriod& period : periods_) {
    if (period.fault.id != fault.id || period.ended != TrueTime::never()) continue;
    period.ended = now();
    period.struck = struck;
  }
}

// ---- checks ----

View SimCluster::view() const {
  View view;
  for (const NodeId node : nodes_) view.nodes.push_back(simulation_.node(node));
  for (const ClientSlot& slot : slots_) {
    view.clients.push_back(workloads_client(simulation_.node(NodeId(kFirstClient + slot.id - 1))));
  }
  return view;
}

void SimCluster::after_event(NodeId) {
  if (violation_ || system_.invariants.empty()) return;
  const View now_running = view();
  for (const Invariant& invariant : system_.invariants) {
    const std::optional<std::string> sentence = invariant.violation(now_running);
    if (!sentence) continue;
    violation_ = Violation{.property = invariant.name,
                           .sentence = *sentence,
                           .at = simulation_.now(),
                           .event = simulation_.events()};
    return simulation_.abort_run("violation of " + invariant.name);
  }
}

std::string SimCluster::describe(NodeId node) const {
  return system_.status ? system_.status(*simulation_.node(node)) : "running";
}

std::string SimCluster::status_of(NodeId node) const {
  const std::string line = system_.status ? describe(node) : "";
  return shorten_status(line, leader() == node ? "leader" : "running");
}

std::uint64_t SimCluster::signature() const {
  if (system_.signature) return system_.signature(view());
  return static_cast<std::uint64_t>(std::count_if(
      nodes_.begin(), nodes_.end(), [this](NodeId node) { return simulation_.is_up(node); }));
}

bool SimCluster::may_halt(NodeId node, const std::string& reason) const {
  return disk_was_damaged(node) || may_halt_for_disk(node, reason);
}

bool SimCluster::may_halt_for_disk(NodeId node, const std::string& reason) const {
  if (!scenario_.strict) return disk_was_tormented(node);
  const bool lacks_space = reason.find(Error{Errc::kNoSpace, ""}.message()) != std::string::npos;
  return excuses_.excuses(lacks_space ? Excuse::kHaltForSpace : Excuse::kHaltForDiskError, node,
                          excuses_.last_start_of(node));
}

// Damage may show at any time.
bool SimCluster::is_healthy(NodeId node) const {
  return is_up(node) && !simulation_.is_paused(node) && !with_slow_processor_.contains(node) &&
         !with_disk_fault_.contains(node) && simulation_.bandwidth(node) == 0 &&
         simulation_.has_own_disk(node) && !has_open_mistake(node) && !disk_was_damaged(node);
}

bool SimCluster::has_link_changed(NodeId from, NodeId to, TrueTime since) const {
  const auto last = link_changes_.find({from, to});
  return last != link_changes_.end() && last->second >= since;
}

bool SimCluster::is_in_service(NodeId node) {
  if (group() == nullptr) return node.value <= scenario_.cluster.nodes.low;
  return std::ranges::count(group()->members().voters, node) != 0;
}

bool SimCluster::has_recovered(const std::set<NodeId>& outside) const {
  const bool all_up = std::all_of(nodes_.begin(), nodes_.end(), [&](NodeId node) {
    return outside.count(node) != 0 || is_up(node) || disk_was_damaged(node);
  });
  return all_up && (!system_.recovered || system_.recovered(view_without(outside)));
}

View SimCluster::view_without(const std::set<NodeId>& outside) const {
  View running = view();
  for (const NodeId node : nodes_) {
    const Node* const one = simulation_.node(node);
    if (one != nullptr && !outside.contains(node)) running.must_recover.push_back(one);
  }
  return running;
}

std::vector<Stall> SimCluster::stalls(const std::set<NodeId>& outside) const {
  std::vector<Stall> found;
  for (const NodeId node : nodes_) {
    if (outside.count(node) != 0 || is_up(node) || disk_was_damaged(node)) continue;
    found.push_back(outage_of(node, simulation_.name(node), simulation_.halted(node)));
  }
  if (!found.empty() || !system_.recovered) return found;
  const Recovery recovery = system_.recovered(view_without(outside));
  if (!recovery.reason.empty()) found.push_back({gist_of(recovery.reason), {}, recovery.reason});
  return found;
}

}  // namespace plumbline::scenarios
