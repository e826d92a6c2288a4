#include "scenarios/run/cause_check.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "nodes/base/quote_json.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/timeouts.h"
#include "scenarios/workload/reach.h"

namespace plumbline::scenarios {
namespace {

using marks::Answer;

constexpr const char* kAmongFaults = "a request is not served while faults or losses go on";
constexpr int kStepsOfRequest = 20;
constexpr int kSyncsOfSnapshot = 20;
constexpr Duration kLookAtServiceEvery = milliseconds(100);
// An outage ends when this many successes have followed for each failure, or kOutageWeightMax.
constexpr std::int64_t kFailureWeight = 2;
constexpr std::int64_t kOutageWeightMax = 8;

const trace::Probe kDemanded{"run.service_demanded_in_fault", trace::Probe::Need::kOptional};

// What one mishap can cost: the retransmission of a packet or a slow message, and an election.
Duration hiccup_of(const Scenario& scenario) {
  const NetworkSpec& network = scenario.network;
  const Duration slow = microseconds(network.slow_ppm.low == 0 ? 0 : network.slow_latency_us.low);
  return std::max(milliseconds(200), slow) + milliseconds(scenario.cluster.election_timeout_ms.low);
}

// The more the network loses or delays by itself, the more mishaps can follow each other by chance.
Duration longest_outage_of(const Scenario& scenario) {
  const NetworkSpec& network = scenario.network;
  return hiccup_of(scenario) * (5 + (network.loss_ppm.low + network.slow_ppm.low / 4) / 5'000);
}

bool is_in_fault(const sim::Request& request, const SimCluster& cluster) {
  return std::ranges::any_of(cluster.fault_periods(), [&](const FaultPeriod& period) {
    using enum FaultFamily;
    const FaultFamily family = family_of(period.fault.kind);
    return period.started <= request.began && request.ended <= period.ended && family != kClock &&
           family != kClient && family != kMoment && period.fault.kind != FaultKind::kDuplicate;
  });
}

// As in "n1, n2 and n3".
std::string names_of(const std::set<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes)
    text += (text.empty() ? "" : node == *nodes.rbegin() ? " and " : ", ") + name_of(node);
  return text;
}

// The model may refuse the other functions: a comparison fails, or a lock is taken.
bool has_no_refusal(checker::Function function) {
  using enum checker::Function;
  constexpr checker::Function kAll[] = {kRead,   kWrite,   kPut, kGet,     kDelete,
                                        kAppend, kEnqueue, kAdd, kGenerate};
  return std::ranges::count(kAll, function) != 0;
}

const ClientSlot& client_of(const SimCluster& cluster, const sim::Request& request) {
  return cluster.clients().at(request.client.value - SimCluster::kFirstClient);
}

// As at the last attempt of an operation, which gets what is left of its time. Each request of a
// burst may come first, and take a step.
bool has_hardly_waited(const sim::Request& failed, const SimCluster& cluster) {
  // A server that answers at the client's time limit says that the work goes on.
  if (!has_any_reason(failed, {why::kLate, why::kStillRunning})) return false;
  const Scenario& scenario = cluster.scenario();
  const std::int64_t burst =
      std::ranges::count_if(cluster.simulation().ledger().requests(), [&](const sim::Request& one) {
        return one.began <= failed.began && one.ended > failed.began;
      });
  const std::int64_t interval = scenario.cluster.snapshot_entries.low;
  const std::int64_t syncs = 1 + (interval == 0 ? 0 : kSyncsOfSnapshot / interval);
  const Duration step =
      microseconds(scenario.network.latency_us.high + syncs * scenario.disk.sync_us.high +
                   scenario.cluster.apply_pause_us.low);
  return failed.ended - failed.began < milliseconds(100) + step * (kStepsOfRequest + burst);
}

// Until the faults end, the network of most seeds loses or delays some messages, and some clients
// stall.
bool is_left_to_chance(const sim::Request& failed, const SimCluster& cluster) {
  const Scenario& scenario = cluster.scenario();
  const TrueTime end = TrueTime{} + final_phase_of(scenario);
  if (client_of(cluster, failed).spec.stall_ppm.low != 0)
    return failed.began < end + settling_time(scenario);
  // What was delayed before the end may still be on its way.
  return failed.began <= end + microseconds(scenario.network.slow_latency_us.low) &&
         (scenario.network.loss_ppm.low != 0 || scenario.network.slow_ppm.low != 0);
}

// The note of an operation has only words, and so has an attempt that a user's own client reports.
sim::Request with_silence_from_words(sim::Request failed) {
  if (has_any_of(failed.detail, {"in time", "time limit", "timed out"}))
    failed.reasons.insert(why::kLate);
  if (has_any_of(failed.detail,
                 {"no connection", "connection refused", "connection reset", "the connection"}))
    failed.reasons.insert(why::kDisconnected);
  return failed;
}

// The failed operations that no attempt explains.
std::vector<sim::Request> bare_failures_of(const SimCluster& cluster) {
  const std::vector<sim::Request>& attempts = cluster.simulation().ledger().requests();
  std::vector<sim::Request> all;
  for (const checker::Operation& one : cluster.recorder().history().operations) {
    const bool is_refused = one.outcome == checker::Outcome::kFail;
    if (one.outcome == checker::Outcome::kOk || (is_refused && !has_no_refusal(one.function)))
      continue;
    sim::Request whole{NodeId(SimCluster::kFirstClient + one.process - 1),
                       NodeId(),
                       std::string(one.name()),
                       TrueTime{one.invoked_at},
                       TrueTime{one.returned_at},
                       Answer::kFailed,
                       one.note().str()};
    // A refusal within an answer is for the workload's model to judge.
    const auto explains = [&](const sim::Request& attempt) {
      return attempt.client == whole.client && attempt.answer != Answer::kNone &&
             (attempt.answer != Answer::kServed || is_refused) && attempt.ended >= whole.began &&
             attempt.began <= whole.ended;
    };
    if (whole.detail == "the client ended" || whole.detail == "the run ended" ||
        std::ranges::any_of(attempts, explains))
      continue;
    if (whole.detail.empty()) whole.detail = is_refused ? "refused" : "outcome unknown";
    if (!is_refused) whole.reasons.insert(why::kUnknownOutcome);
    all.push_back(with_silence_from_words(std::move(whole)));
  }
  return all;
}

}  // namespace

CauseCheck::CauseCheck(SimCluster& cluster, const ServiceCheck* service)
    : cluster_(cluster), service_(service) {
  cluster.simulation().ledger().keep_from(NodeId(SimCluster::kFirstClient));
}

void CauseCheck::after_event() {
  if (cluster_.now() < next_look_) return;
  next_look_ = cluster_.now() + kLookAtServiceEvery;
  std::set<NodeId> absent;
  for (const NodeId node : cluster_.nodes()) {
    // Other checks demand a cause for a halt, and for the loss of a member's data.
    if (!cluster_.is_up(node) || !cluster_.is_in_service(node)) absent.insert(node);
  }
  if (absent_.empty() || absent_.rbegin()->second != absent) absent_[cluster_.now()] = absent;
}

void CauseCheck::note_facts(NodeId node) {
  const Reasons* const reasons = cluster_.system().reasons.get();
  if (reasons == nullptr || !node || node.value >= SimCluster::kFirstClient) return;
  Facts now;
  if (cluster_.simulation().node(node) != nullptr) {
    for (const auto& observe : reasons->observers) observe(cluster_, node, now);
  }
  auto& changes = facts_[node];
  if (changes.empty() || changes.rbegin()->second != now) changes.emplace(cluster_.now(), now);
}

bool CauseCheck::has_fault(const sim::Request& request) const {
  if (cluster_.excuses().is_among_faults(request.began, request.ended) ||
      was_out_of_service(request))
    return true;
  // Such a fault lasts until its node is back.
  return std::ranges::any_of(
      std::prev(absent_.upper_bound(request.ended))->second, [this](NodeId one) {
        return cluster_.disk_was_wiped(one) || cluster_.disk_was_damaged(one);
      });
}

// A node that comes or goes may have led, so for a time that explains failures at all nodes.
bool CauseCheck::was_out_of_service(const sim::Request& failed) const {
  const auto after = absent_.upper_bound(failed.ended + kLookAtServiceEvery);
  if (after == absent_.begin()) return true;
  const auto& [since, absent] = *std::prev(after);
  return absent.contains(failed.server) ||
         (!is_quorum_healthy_ && failed.began <= since + settling_time(cluster_.scenario()));
}

bool CauseCheck::is_allowed(const sim::Request& failed, const Allowance& allowance) const {
  if (!allowance.reasons.empty() && !has_any_reason(failed, allowance.reasons)) return false;
  if (!has_any_of(failed.form, allowance.forms) || !has_any_of(failed.detail, allowance.answers))
    return false;
  if (allowance.applies && !allowance.applies(cluster_.scenario())) return false;
  if (allowance.needs_fault && !has_fault(failed)) return false;
  if (allowance.covers && !allowance.covers({failed, cluster_, *this, facts_})) return false;
  // Failed requests must not explain each other. Otherwise all of them could fail.
  const auto is_circular = [&](const sim::Request& one) {
    if (one.form == failed.form) return one.answer != Answer::kServed;
    return one.answer == Answer::kFailed && has_any_of(failed.form, allowance.causes) &&
           !has_fault(one);
  };
  const auto is_cause = [&](const sim::Request& one) {
    // A request has no effect if it was declined, or has only led to another attempt.
    const bool leads_on = one.answer == Answer::kNone && !one.detail.empty();
    return !leads_on && one.began < failed.ended &&
           failed.began - one.ended <= settling_time(cluster_.scenario()) &&
           one.answer != Answer::kDeclined && !is_circular(one);
  };
  if (allowance.causes.empty()) return true;
  const auto [known, is_new] = causes_.try_emplace(allowance.causes);
  if (is_new) {
    std::ranges::copy_if(
        cluster_.simulation().ledger().requests(), std::back_inserter(known->second),
        [&](const sim::Request& one) { return has_any_of(one.form, allowance.causes); });
  }
  return std::ranges::any_of(known->second, is_cause);
}

bool CauseCheck::count(const std::string& excuse) const {
  cluster_.excuses().count(excuse);
  return true;
}

bool CauseCheck::has_allowance(const sim::Request& failed, bool only_outages) const {
  return std::ranges::any_of(cluster_.system().allowances, [&](const Allowance& one) {
    return one.only_outages == only_outages && is_allowed(failed, one) && count(one.name);
  });
}

bool CauseCheck::may_be_unavailable(const sim::Request& failed) const {
  Excuses& excuses = cluster_.excuses();
  if (!is_quorum_healthy_) {
    if (excuses.is_among_faults(failed.began, failed.ended) || is_left_to_chance(failed, cluster_))
      return count(kAmongFaults);
    // The request that finds old damage fails first, and then its server restarts by itself.
    const bool has_damage = failed.server && cluster_.disk_was_damaged(failed.server);
    const TrueTime end = failed.ended + (has_damage ? kLookAtServiceEvery : Duration());
    if (excuses.excuses_between(Excuse::kFailedRequest, NodeId(), failed.began, end)) return true;
  }
  if (was_out_of_service(failed)) return count("a request fails because a node is out of service");
  const ClientSlot& client = client_of(cluster_, failed);
  if (failed.server &&
      !is_among_servers(failed.server, client.spec.servers_reached, client, cluster_.scenario()))
    return count("a client cannot reach the server");
  if (has_allowance(failed, /*only_outages=*/true)) return true;
  return has_hardly_waited(failed, cluster_) && count("a client gives up within a few round trips");
}

std::optional<std::string> CauseCheck::find_objection(const sim::Request& failed) const {
  const Reasons none;
  const Reasons& reasons = cluster_.system().reasons ? *cluster_.system().reasons : none;
  const Refused refused{failed, cluster_, *this, facts_};
  std::set<Why> untrue;
  for (const Reason& reason : reasons.all) {
    if (!failed.server || !failed.reasons.contains(reason.why)) continue;
    if (reason.was_true(refused)) return std::nullopt;
    untrue.insert(reason.why);
  }
  // One answer can stand for several reasons, of which one is enough.
  if (!untrue.empty() && untrue == failed.reasons)
    return "but it is not true that " + std::string(untrue.begin()->claim);
  const bool has_model = reasons.has_model && failed.server ? reasons.has_model(refused)
                                                            : failed.answer == Answer::kDeclined;
  // A system with models names its reasons, which leaves nothing to guess.
  if (has_model || may_be_unavailable(reasons.has_model ? failed : with_silence_from_words(failed)))
    return std::nullopt;
  return "although no fault explains that";
}

std::optional<std::string> CauseCheck::find_outage(const sim::Request& request) {
  const std::set<NodeId> quorum = service_ ? service_->find_quorum_of(request) : std::set<NodeId>();
  // A client that stalls its connections causes its own failures.
  if (quorum.empty() || client_of(cluster_, request).spec.stall_ppm.low != 0) return std::nullopt;
  if (is_in_fault(request, cluster_)) cluster_.simulation().trace().reached(kDemanded);
  const bool is_served = request.answer == Answer::kServed;
  is_quorum_healthy_ = true;
  const bool has_cause =
      !is_served && (!find_objection(request) || has_allowance(request, /*only_outages=*/false));
  is_quorum_healthy_ = false;
  if (has_cause) return std::nullopt;
  const Duration hiccup = hiccup_of(cluster_.scenario());
  for (const std::string& which : {"to " + name_of(request.server), "of type " + request.form}) {
    Outage& outage = outages_[which];
    if (is_served) {
      outage.weight = std::max<std::int64_t>(outage.weight - 1, 0);
      continue;
    }
    if (outage.weight == 0) outage = {.since = request.began, .until = {}, .length = {}};
    outage.weight = std::min(outage.weight + kFailureWeight, kOutageWeightMax);
    // One mishap can fail all requests of its time, and each of them for any length of time.
    const TrueTime until = std::max(outage.until, request.ended + hiccup);
    outage.length =
        outage.length + std::min(until - std::max(outage.until, request.began), hiccup * 2);
    outage.until = until;
    if (outage.length > longest_outage_of(cluster_.scenario())) {
      return "although " + names_of(quorum) + (quorum.size() == 1 ? " was" : " were") +
             " a healthy quorum; requests " + which + " have failed since " +
             seconds_text(outage.since);
    }
  }
  return std::nullopt;
}

std::optional<Violation> CauseCheck::judge() {
  if (cluster_.has_stopped_for_damage()) {
    cluster_.excuses().skip("failed requests, because a majority of the disks is damaged");
    return std::nullopt;
  }
  const sim::Simulation& simulation = cluster_.simulation();
  const std::vector<sim::Request> operations = bare_failures_of(cluster_);
  for (const auto* const requests : {&simulation.ledger().requests(), &operations}) {
    for (const sim::Request& one : *requests) {
      // The testbed's operator is a fault, and no client.
      if (one.client.value >= SimCluster::kFirstClient + cluster_.clients().size()) continue;
      if (one.answer == Answer::kNone) continue;
      std::optional<std::string> objection = find_outage(one);
      if (!objection && one.answer != Answer::kServed && cluster_.scenario().strict)
        objection = find_objection(one);
      if (!objection || has_allowance(one, /*only_outages=*/false)) continue;
      return Violation{.property = "failure-has-cause",
                       .sentence = simulation.name(one.client) + " sent " + one.form +
                                   (one.server ? " to " + simulation.name(one.server) : "") +
                                   " at " + seconds_text(one.began) + ", and it failed at " +
                                   seconds_text(one.ended) + " with " + quote_json(one.detail) +
                                   ", " + *objection,
                       .at = one.ended,
                       .event = cluster_.event_recorded_at(one.ended),
                       .stuck = one.form + " fails without a cause",
                       .cause = one.form.substr(one.form.starts_with('/') ? 1 : 0)};
    }
  }
  return std::nullopt;
}

}  // namespace plumbline::scenarios
