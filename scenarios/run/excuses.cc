#include "scenarios/run/excuses.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "scenarios/run/sim_cluster.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/spec/timeouts.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kTimeForLastOperations = seconds(3);
// The same choices may lead to another request, because the state has changed.
constexpr std::size_t kOriginalsPerForm = 3;

// A fault excuses only what its nodes do while it lasts.
struct Terms {
  const char* name;
  bool (*is_cause)(FaultKind);
  bool lingers;  // also for the settling time after its end
};

bool can_hinder_requests(FaultKind kind) {
  return kind != FaultKind::kDuplicate && kind != FaultKind::kClientRestart;
}

bool fails_disk_calls(FaultKind kind) {
  using enum FaultKind;
  return kind == kDiskReadError || kind == kDiskWriteError || kind == kDiskSyncError ||
         kind == kDiskCallError;
}

bool fills_the_disk(FaultKind kind) {
  return kind == FaultKind::kDiskFull || kind == FaultKind::kOtherProgram;
}

// The judges of halts ask from the node's last start on, so a restart uses those excuses up.
Terms terms_of(Excuse excuse) {
  switch (excuse) {
    case Excuse::kFailedRequest: return {"a request fails near a fault", can_hinder_requests, true};
    case Excuse::kHaltForDiskError:
      return {"a node halts after a failed disk call", fails_disk_calls, false};
    case Excuse::kHaltForSpace: return {"a node halts on a full disk", fills_the_disk, false};
    case Excuse::kNoSpace: break;
  }
  return {"a node acts as one with a full disk", fills_the_disk, true};
}

TrueTime last_effect_of(const FaultPeriod& period) {
  using enum FaultKind;
  const FaultKind kind = period.fault.kind;
  // A message that is sent at the end of the fault arrives this much later.
  const bool delays = kind == kDelay || kind == kSlowLink || kind == kOneWayDelay;
  if (delays && period.ended != TrueTime::never())
    return period.ended + microseconds(std::abs(period.fault.amount));
  // The connections of a machine that has lost its power stay silent until they time out.
  if (kind != kPowerLoss && kind != kPowerLossAll && kind != kZoneOutage) return period.ended;
  return std::max(period.ended, period.started + sim::Options().dead_peer_timeout);
}

bool strikes_node(const Fault& fault, NodeId node) {
  return !node || fault.nodes.empty() || std::ranges::count(fault.nodes, node.value) != 0;
}

}  // namespace

bool Excuses::excuses(Excuse excuse, NodeId node, TrueTime since) {
  return excuses_between(excuse, node, since, cluster_.now());
}

bool Excuses::excuses_between(Excuse excuse, NodeId node, TrueTime from, TrueTime to) {
  const Terms terms = terms_of(excuse);
  if (excuse == Excuse::kNoSpace) {
    if (!may_lack_space(node, from, to)) return false;
    count(terms.name);
    return true;
  }
  if (terms.lingers) from = TrueTime{from.ns - settling_time(cluster_.scenario()).ns};
  for (const FaultPeriod& period : cluster_.fault_periods()) {
    if (period.started > to || (terms.lingers ? last_effect_of(period) : period.ended) < from)
      continue;
    if (!terms.is_cause(period.fault.kind) || !strikes_node(period.fault, node)) continue;
    count(std::string(terms.name) + (period.fault.stays ? " (the fault stays)" : ""));
    return true;
  }
  const auto handling = handlings_.lower_bound(from);
  if (excuse != Excuse::kFailedRequest || handling == handlings_.end() || *handling >= to)
    return false;
  count("a request fails near a start, a stop or a change of members");
  return true;
}

void Excuses::note_handling(NodeId /*node*/) { handlings_.insert(cluster_.now()); }

void Excuses::note_start(NodeId node) { starts_[node] = cluster_.now(); }

TrueTime Excuses::last_round() {
  const Scenario& scenario = cluster_.scenario();
  if (!scenario.strict || last_round_ != TrueTime::never()) return last_round_;
  TrueTime calm = *handlings_.rbegin();
  for (FaultPeriod period : cluster_.fault_periods()) {
    period.ended = std::min(period.ended, cluster_.now());
    calm = std::max(calm, last_effect_of(period));
  }
  const Duration settling = settling_time(scenario);
  if (scenario.mode == Mode::kSafety ||
      settling + kTimeForLastOperations > milliseconds(scenario.quiet_ms) ||
      std::ranges::any_of(scenario.faults, &Fault::stays)) {
    skip("the last round of a client");
    return TrueTime::never();
  }
  // Not from now on: the same effects may have held up the client that asks.
  const TrueTime peace = TrueTime() + final_phase_of(scenario);
  overtime_ = late_effects_ = std::max(Duration(), calm - peace);
  return last_round_ = std::max(
             calm + settling, cluster_.now() + microseconds(scenario.network.slow_latency_us.low));
}

bool Excuses::is_among_faults(TrueTime from, TrueTime to) const {
  from = TrueTime{from.ns - settling_time(cluster_.scenario()).ns};
  bool has_begun = false;
  bool goes_on = false;
  for (const FaultPeriod& period : cluster_.fault_periods()) {
    if (!can_hinder_requests(period.fault.kind)) continue;
    has_begun |= period.started <= to;
    goes_on |= last_effect_of(period) >= from;
  }
  return has_begun && goes_on;
}

// Other faults may keep a node from noticing that space is back, or its peers from learning that.
bool Excuses::may_lack_space(NodeId node, TrueTime from, TrueTime to) const {
  const auto has_filled = [&](const FaultPeriod& period) {
    return fills_the_disk(period.fault.kind) && period.started <= to &&
           strikes_node(period.fault, node);
  };
  return cluster_.scenario().disk.capacity_kib.low != 0 ||
         (std::ranges::any_of(cluster_.fault_periods(), has_filled) && is_among_faults(from, to));
}

bool Excuses::may_keep_files(NodeId node) {
  const bool may = std::ranges::any_of(cluster_.fault_periods(), [&](const FaultPeriod& period) {
    return period.fault.kind == FaultKind::kDiskCallError && strikes_node(period.fault, node) &&
           period.ended > last_start_of(node);
  });
  if (may) skip("the files of a node whose removals may have failed");
  return may;
}

std::map<std::string_view, std::vector<TrueTime>> Excuses::forms_of(std::uint32_t client) const {
  std::map<std::string_view, std::vector<TrueTime>> sent;
  for (const sim::Request& one : cluster_.simulation().ledger().requests()) {
    if (one.client.value != SimCluster::kFirstClient + client - 1) continue;
    const bool is_valid =
        one.answer == marks::Answer::kServed || one.answer == marks::Answer::kFailed;
    if (is_valid || one.began > last_round_) sent[one.form].push_back(one.began);
  }
  for (const checker::Operation& one : cluster_.recorder().history().operations) {
    if (one.process == client) sent[one.name()].push_back(TrueTime{one.invoked_at});
  }
  return sent;
}

std::map<std::string_view, std::vector<TrueTime>> Excuses::forms_left(std::uint32_t client) const {
  auto sent = forms_of(client);
  std::erase_if(sent, [this](const auto& form) { return form.second.back() > last_round_; });
  return sent;
}

bool Excuses::has_forms_left(std::uint32_t client) { return !forms_left(client).empty(); }

void Excuses::note_operation(std::uint32_t client, std::uint64_t n) {
  if (cluster_.scenario().strict) operations_[client].begun[cluster_.now()] = n;
}

std::optional<std::uint64_t> Excuses::next_to_repeat(std::uint32_t client) {
  auto& [begun, repeated, since] = operations_[client];
  if (!since) since = cluster_.now();
  overtime_ = std::max(overtime_, late_effects_ + (cluster_.now() - *since));
  if (!cluster_.system().repeats_choices) return std::nullopt;
  for (const auto& [form, times] : forms_left(client)) {
    std::set<std::uint64_t> tried;
    for (auto at = times.rbegin(); at != times.rend() && tried.size() < kOriginalsPerForm; ++at) {
      const auto after = begun.upper_bound(*at);
      if (after == begun.begin()) break;
      const std::uint64_t original = std::prev(after)->second;
      if (repeated.insert(original).second) return original;
      tried.insert(original);
    }
  }
  return std::nullopt;
}

std::map<std::string, std::uint32_t> Excuses::lacking_forms() const {
  std::map<std::string, std::uint32_t> lacking;
  std::set<std::string> sent;
  for (const auto& [client, own] : operations_) {
    if (!own.repeats_since) continue;
    for (const auto& [form, times] : forms_of(client)) {
      lacking.emplace(form, client);
      if (times.back() > last_round_) sent.emplace(form);
    }
  }
  std::erase_if(lacking, [&](const auto& one) { return sent.contains(one.first); });
  return lacking;
}

std::set<std::uint32_t> Excuses::choose_clients_to_restart() {
  std::set<std::uint32_t> clients;
  for (const auto& [name, client] : lacking_forms()) {
    clients.insert(client);
    operations_.at(client).repeated.clear();
  }
  return clients;
}

void Excuses::add_to(RunResult& result) const {
  result.excuses = used_;
  result.skipped = skipped_;
  for (const auto& [name, client] : lacking_forms())
    ++result.skipped["the last round lacks " + name];
}

}  // namespace plumbline::scenarios
