#include "scenarios/nemesis/nemesis.h"

#include <algorithm>
#include <utility>

#include "scenarios/cluster/moments.h"
#include "scenarios/nemesis/registry.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"

namespace plumbline::scenarios {

namespace {

constexpr Duration kOperatorsGoOnFor = seconds(3);
constexpr Duration kAgainAfter = milliseconds(20);
constexpr Duration kTriggerWithin = seconds(1);

// It names no probe, mark or kind of message, so a run in which it meets nothing is not vacuous.
bool takes_what_comes(const Fault& fault) {
  if (fault.kind == FaultKind::kPreempt) return false;  // it cannot name one
  return needs_moments(fault) && (fault.trigger ? fault.trigger->probe : fault.only).empty();
}

}  // namespace

Nemesis::Nemesis(Cluster& cluster, const std::vector<Fault>& faults)
    : cluster_(cluster), torment_(cluster) {
  for (const Fault& fault : faults) plan_.push_back({.fault = fault});
}

void Nemesis::arm() {
  start_ = cluster_.now();
  for (std::size_t i = 0; i < plan_.size(); ++i) {
    if (!is_of_first_start(plan_[i].fault)) schedule(i);
  }
}

void Nemesis::arm_first_start() {
  for (std::size_t i = 0; i < plan_.size(); ++i) {
    if (is_of_first_start(plan_[i].fault)) schedule(i);
  }
}

void Nemesis::replan(const std::vector<Fault>& faults) {
  std::set<std::uint32_t> wanted;
  for (const Fault& fault : faults) wanted.insert(fault.id);
  for (std::size_t i = 0; i < plan_.size(); ++i) {
    Planned& planned = plan_[i];
    const bool is_kept = wanted.erase(planned.fault.id) != 0;
    if (!planned.armed || start_ + planned.fault.at <= cluster_.now()) continue;
    planned.armed = is_kept;
    if (planned.impossible) continue;
    cluster_.unplan_fault(planned.fault.id);
    if (is_kept) plan(i);
  }
  for (const Fault& fault : faults) {
    if (!wanted.contains(fault.id)) continue;
    PLUMB_ASSERT(start_ + fault.at > cluster_.now());
    plan_.push_back({.fault = fault});
    schedule(plan_.size() - 1);
  }
}

void Nemesis::add_now(Fault fault) {
  fault.at = cluster_.now() - start_ - postponed();
  plan_.push_back({.fault = std::move(fault)});
  schedule(plan_.size() - 1);
}

void Nemesis::schedule(std::size_t index) {
  Planned& planned = plan_[index];
  const Fault& fault = planned.fault;
  // Asked before all else, so that an override always meets its decision.
  if (!cluster_.random().enabled(Key("fault.enabled").with(fault.id))) return;
  planned.armed = true;
  planned.impossible =
      !cluster_.can(fault.kind) || (needs_moments(fault) && cluster_.moments() == nullptr);
  if (planned.impossible) return;
  if (fault.stays) {
    for (const NodeId node : outside_nodes(fault)) torment_.doom(fault.id, node);
  } else if (may_cost_the_node(fault.kind)) {
    for (const NodeId node : torment_.targets(fault)) torment_.doom(fault.id, node);
  }
  plan(index);
}

void Nemesis::plan(std::size_t index) {
  const Fault& fault = plan_[index].fault;
  cluster_.plan_fault(fault.id, start_ + fault.at + postponed(),
                      [this, index] { come_due(index); });
}

Duration Nemesis::postponed() const {
  return wait_ ? postponed_ + (cluster_.now() - wait_began_) : postponed_;
}

bool Nemesis::is_done() const {
  return !wait_ && std::ranges::all_of(plan_, [](const Planned& one) {
    return !one.armed || one.impossible || one.awaits_trigger ||
           (one.has_begun && (!one.in_force || one.fault.stays));
  });
}

void Nemesis::come_due(std::size_t index) {
  const Fault& fault = plan_[index].fault;
  const TrueTime due = std::max(resumes_, start_ + fault.at + postponed());
  if (wait_ || due > cluster_.now()) {
    return cluster_.at(std::max(due, cluster_.now() + kAgainAfter),
                       [this, index] { come_due(index); });
  }
  if (fault.await_recovery_ms) return await(Wait::kRecovery, index);
  await_moment(index);
}

// Because what it waits for has happened, or because it has reached its limit.
bool Nemesis::is_over(Wait wait, const Fault& fault) {
  const auto has_passed = [this](std::optional<std::int64_t> limit_ms) {
    return cluster_.now() - wait_began_ >= milliseconds(*limit_ms);
  };
  if (healed_) return true;
  if (wait == Wait::kEffect) {
    if (cluster_.has_met(fault)) return true;
    if (!unmet_kinds_.contains(fault.kind) && !has_passed(fault.await_effect_ms)) return false;
    unmet_kinds_.insert(fault.kind);
  } else {
    const bool is_before = wait == Wait::kRecovery;
    if (is_before ? cluster_.is_ready_for(fault) : cluster_.has_failed_over(fault)) return true;
    if (!vain_waits_.contains(wait) &&
        !has_passed(is_before ? fault.await_recovery_ms : fault.await_failover_ms))
      return false;
  }
  vain_waits_.insert(wait);
  return true;
}

void Nemesis::await(Wait wait, std::size_t index) {
  const Fault& fault = plan_[index].fault;
  const bool is_before = wait == Wait::kRecovery;
  if (!std::exchange(wait_, wait)) wait_began_ = cluster_.now();
  if (wait_began_ < resumes_) {  // a suspension has ended the fault, or postpones it
    end_wait();
    return is_before ? come_due(index) : end(index);
  }
  if (!is_over(wait, fault))
    return cluster_.at(cluster_.now() + kAgainAfter, [this, wait, index] { await(wait, index); });
  if (is_before && fault.trigger) return await_trigger_briefly(index);
  end_wait();
  if (is_before) return await_moment(index);
  cluster_.at(cluster_.now() + fault.duration, [this, index] { end(index); });
}

void Nemesis::end_wait() {
  postponed_ = postponed();
  wait_.reset();
}

// Later faults do not wait for this one.
void Nemesis::await_moment(std::size_t index) {
  if (plan_[index].fault.trigger) return await_trigger(index);
  if (plan_[index].fault.kind != FaultKind::kCrashAtCall) return begin(index);
  plan_[index].awaits_trigger = true;
  cluster_.crash_at_call(plan_[index].fault, [this, index](NodeId node) {
    plan_[index].awaits_trigger = false;
    plan_[index].fault.nodes = {node.value};
    begin(index);
  });
}

// Later faults wait for this one, so it also begins if its moment does not come.
void Nemesis::await_trigger_briefly(std::size_t index) {
  await_trigger(index);
  const bool is_own = plan_[index].fault.trigger->at_own_node;
  cluster_.at(cluster_.now() + (is_own ? kChosenMomentWithin * 2 : kTriggerWithin), [this, index] {
    if (!std::exchange(plan_[index].awaits_trigger, false)) return;
    plan_[index].fault.trigger.reset();
    end_wait();
    begin(index);
  });
}

void Nemesis::await_trigger(std::size_t index) {
  if (healed_ && holds_task(plan_[index].fault)) return;
  plan_[index].awaits_trigger = true;
  cluster_.moments()->await(plan_[index].fault, [this, index](const Sighting& seen) {
    if (!std::exchange(plan_[index].awaits_trigger, false)) return;
    Fault& fault = plan_[index].fault;
    if (fault.await_recovery_ms) end_wait();
    if (!seen.peer) fault.trigger->at_peer = false;
    if (seen.peer && shape_of(fault.kind).targets == Targets::kPair) {
      fault.nodes = {seen.node.value, seen.peer->value};
    } else if (shape_of(fault.kind).targets != Targets::kAll) {
      put_first(fault, fault.trigger->at_peer ? *seen.peer : seen.node);
    }
    if (fault.trigger->delay.ns == 0 || fault.trigger->holds_task) return begin(index);
    cluster_.at(cluster_.now() + fault.trigger->delay, [this, index] { begin(index); });
  });
}

void Nemesis::begin(std::size_t index) {
  if (healed_) return;
  if (cluster_.now() < resumes_) return cluster_.at(resumes_, [this, index] { begin(index); });
  Planned& planned = plan_[index];
  planned.has_begun = true;
  if (planned.fault.at_leader) aim(planned.fault);
  if (planned.fault.insists && !finds_a_node_up(planned.fault)) return begin_later(index);
  planned.in_force = true;
  const Duration duration = planned.fault.duration;
  const bool awaits = (planned.fault.await_failover_ms || planned.fault.await_effect_ms) && !wait_;
  if (duration.ns > 0 && !awaits)
    cluster_.at(cluster_.now() + duration, [this, index] { end(index); });
  torment_.begin(planned.fault);
  cluster_.fault_started(planned.fault);
  planned.struck = nemesis_of(planned.fault.kind).start(torment_, planned.fault);
  if (awaits) await(planned.fault.await_effect_ms ? Wait::kEffect : Wait::kFailover, index);
  if (duration.ns == 0) end(index);
}

void Nemesis::begin_later(std::size_t index) {
  cluster_.at(cluster_.now() + kAgainAfter, [this, index] { begin(index); });
}

// Another than it names, if need be, but none that other faults may cost.
bool Nemesis::finds_a_node_up(Fault& fault) const {
  if (!needs_a_node_up(fault.kind) || torment_.any_up(torment_.targets(fault))) return true;
  if (fault.nodes.empty()) return false;
  std::vector<NodeId> all = cluster_.nodes();
  std::rotate(all.begin(), all.begin() + fault.nodes.front(), all.end());
  const auto up = std::find_if(all.begin(), all.end(), [this](NodeId node) {
    return cluster_.is_up(node) && !torment_.is_doomed(node);
  });
  if (up == all.end()) return false;
  put_first(fault, *up);
  return true;
}

void Nemesis::aim(Fault& fault) const {
  const NodeId drawn = torment_.targets(fault).front();
  if (const std::optional<NodeId> leader = cluster_.leader_from(drawn)) put_first(fault, *leader);
}

void Nemesis::put_first(Fault& fault, NodeId node) const {
  const std::vector<NodeId>& all = cluster_.nodes();
  const auto place = std::find(all.begin(), all.end(), node);
  if (place == all.end()) return;
  const auto number = static_cast<std::uint32_t>(place - all.begin() + 1);
  const bool among = std::find(fault.nodes.begin(), fault.nodes.end(), number) != fault.nodes.end();
  if (!among) fault.nodes.front() = number;
}

void Nemesis::end(std::size_t index) {
  Planned& planned = plan_[index];
  if (!planned.in_force) return;
  planned.struck = struck(planned);
  planned.in_force = false;
  // A link that another fault held cut changes only now that this one, too, has let go of it; a
  // node that made no disk call to die in dies now.
  if (torment_.clear(planned.fault.id)) planned.struck = true;
  if (nemesis_of(planned.fault.kind).revives) {
    for (const NodeId node : torment_.targets(planned.fault)) torment_.start_if_free(node);
  }
  cluster_.fault_ended(planned.fault, planned.struck);
  const bool in_vain = tallies()[planned.fault.kind].struck == 0;
  if (!planned.fault.insists || !in_vain) return;
  // There may be nothing of that structure; something else is damaged then.
  planned.fault.where = Structure::kAny;
  begin_later(index);
}

// Preemption is no outage, and would not come again.
void Nemesis::suspend_until(TrueTime time) {
  if (time <= std::max(resumes_, cluster_.now())) return;
  const Duration added = time - std::max(resumes_, cluster_.now());
  resumes_ = time;
  suspended_ = suspended_ + added;
  postponed_ = postponed_ + added;
  for (std::size_t i = 0; i < plan_.size(); ++i) {
    if (!plan_[i].fault.stays && plan_[i].fault.kind != FaultKind::kPreempt) end(i);
  }
  for (const NodeId node : cluster_.nodes()) torment_.start_if_free(node);
}

Duration Nemesis::suspended() const {
  return suspended_ - std::max(Duration(), resumes_ - cluster_.now());
}

void Nemesis::heal_all() {
  healed_ = true;
  torment_.note_over(cluster_.now() + kOperatorsGoOnFor);
  for (std::size_t i = 0; i < plan_.size(); ++i) {
    Planned& planned = plan_[i];
    if (planned.awaits_trigger && holds_task(planned.fault))
      cluster_.moments()->end(planned.fault.id);
    if (!planned.fault.stays) end(i);
    // What another fault had cut or held down before is so by this one alone from now on. A process
    // that was down is not paused.
    else if (planned.in_force && planned.fault.kind != FaultKind::kPause)
      planned.struck = true;
  }
  for (const NodeId node : cluster_.nodes()) torment_.start_if_free(node);
}

bool Nemesis::waits_for_members() const {
  return std::any_of(plan_.begin(), plan_.end(), [this](const Planned& planned) {
    return planned.armed && !planned.impossible &&
           family_of(planned.fault.kind) == FaultFamily::kMembership &&
           !torment_.was_made(planned.fault.id);
  });
}

std::vector<NodeId> Nemesis::outside_nodes(const Fault& fault) const {
  Fault only = fault;
  only.nodes = outside_of(fault);
  return torment_.targets(only);
}

std::set<NodeId> Nemesis::outside() const {
  std::set<NodeId> nodes;
  for (const Planned& planned : plan_) {
    if (!planned.fault.stays || !planned.armed || planned.impossible) continue;
    for (const NodeId node : outside_nodes(planned.fault)) nodes.insert(node);
    // Either end may lead for good, and the other one then cannot catch up.
    if (planned.fault.kind == FaultKind::kPartialPartition) {
      nodes.insert(torment_.targets(planned.fault).back());
    }
  }
  return nodes;
}

bool Nemesis::struck(const Planned& planned) const {
  // Members may be changed long after the fault that wanted it.
  if (torment_.was_made(planned.fault.id)) return true;
  const NemesisEntry& entry = nemesis_of(planned.fault.kind);
  if (planned.struck || !planned.in_force || entry.struck_by_now == nullptr) return planned.struck;
  return entry.struck_by_now(torment_, planned.fault);
}

std::map<FaultKind, Nemesis::Tally> Nemesis::tallies() const {
  std::map<FaultKind, Tally> tallies;
  for (const Planned& planned : plan_) {
    if (!planned.armed) continue;
    if (takes_what_comes(planned.fault) && !planned.impossible && !struck(planned)) continue;
    Tally& tally = tallies[planned.fault.kind];
    ++tally.drawn;
    tally.struck += struck(planned) ? 1 : 0;
    tally.impossible += planned.impossible ? 1 : 0;
  }
  return tallies;
}

}  // namespace plumbline::scenarios
