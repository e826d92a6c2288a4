#include "scenarios/run/cause_check.h"

#include <algorithm>
#include <vector>

#include "nodes/base/quote_json.h"
#include "nodes/world/client_wait.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/spec/timeouts.h"

namespace plumbline::scenarios {
namespace {

using marks::Answer;

constexpr std::size_t kUnluckyInARow = 5;
constexpr int kStepsOfRequest = 20;
constexpr Duration kLookAtServiceEvery = milliseconds(100);
constexpr Duration kRestartMax = milliseconds(100);

bool has_any_of(const std::string& text, const std::vector<std::string>& parts) {
  return parts.empty() || std::ranges::any_of(parts, [&](const std::string& part) {
           return text.find(part) != std::string::npos;
         });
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

bool has_timed_out(const sim::Request& failed) {
  return has_any_of(failed.detail, {"in time", "time limit", "timed out"});
}

// As at the last attempt of an operation, which gets what is left of its time.
bool has_hardly_waited(const sim::Request& failed, const Scenario& scenario) {
  const Duration step = microseconds(scenario.network.latency_us.high + scenario.disk.sync_us.high +
                                     scenario.cluster.apply_pause_us.low);
  return has_timed_out(failed) &&
         failed.ended - failed.began < milliseconds(100) + step * kStepsOfRequest;
}

bool has_timed_out_connecting(const sim::Request& failed) {
  return has_any_of(failed.detail, {"no connection"}) && has_timed_out(failed);
}

// At its limit, a node closes the connection that has been idle longest, and a request may cross
// that.
bool has_crossed_a_closing(const sim::Request& failed, const SimCluster& cluster) {
  if (cluster.scenario().cluster.clients_max.low == 0 || !has_any_of(failed.detail, {"has broken"}))
    return false;
  return std::ranges::none_of(
      cluster.simulation().ledger().requests(), [&](const sim::Request& one) {
        return one.client == failed.client && one.server == failed.server &&
               one.began < failed.began && failed.ended - one.began < kStallMax;
      });
}

// The request that finds old damage is answered first, and then its server restarts by itself.
bool has_found_damage(const sim::Request& failed, SimCluster& cluster) {
  return failed.server && cluster.disk_was_damaged(failed.server) &&
         cluster.excuses()
             .touched_between(failed.ended, failed.ended + kRestartMax)
             .contains(failed.server);
}

// The attempts, and then the operations that have succeeded or that no attempt explains.
std::vector<sim::Request> requests_of(const SimCluster& cluster) {
  const std::vector<sim::Request>& attempts = cluster.simulation().ledger().requests();
  std::vector<sim::Request> all = attempts;
  for (const checker::Operation& one : cluster.recorder().history().operations) {
    sim::Request whole{NodeId(SimCluster::kFirstClient + one.process - 1),
                       NodeId(),
                       std::string(one.name()),
                       TrueTime{one.invoked_at},
                       TrueTime{one.returned_at},
                       Answer::kServed};
    // A refusal within an answer is for the workload's model to judge.
    const auto explains = [&](const sim::Request& attempt) {
      return attempt.client == whole.client && attempt.answer != Answer::kNone &&
             (attempt.answer != Answer::kServed || one.outcome == checker::Outcome::kFail) &&
             attempt.ended >= whole.began && attempt.began <= whole.ended;
    };
    if (one.outcome != checker::Outcome::kOk) {
      const bool is_refused = one.outcome == checker::Outcome::kFail;
      whole.answer = Answer::kFailed;
      whole.detail = one.note().str();
      if (whole.detail == "the client ended" || whole.detail == "the run ended") continue;
      if ((is_refused && !has_no_refusal(one.function)) || std::ranges::any_of(attempts, explains))
        continue;
      if (whole.detail.empty()) whole.detail = is_refused ? "refused" : "outcome unknown";
    }
    all.push_back(std::move(whole));
  }
  return all;
}

}  // namespace

void CauseCheck::after_event() {
  if (cluster_.now() < next_look_) return;
  next_look_ = cluster_.now() + kLookAtServiceEvery;
  std::set<NodeId> absent;
  for (const NodeId node : cluster_.nodes()) {
    // Other checks demand a cause for a halt, and for the loss of a member's data.
    if (!cluster_.is_up(node) || !cluster_.is_in_service(node)) absent.insert(node);
  }
  if (absent_.empty() || absent_.rbegin()->second != absent) absent_[cluster_.now()] = absent;
  const Needs needs = cluster_.needs();
  if (needs_.empty() || needs_.rbegin()->second != needs) needs_[cluster_.now()] = needs;
}

// Its server and all that it needs were healthy, also in the settling time before.
bool CauseCheck::was_spared(const sim::Request& failed) const {
  const TrueTime from{failed.began.ns - settling_time(cluster_.scenario()).ns};
  const TrueTime to = failed.ended + kLookAtServiceEvery * 2;  // includes the next look
  const auto after = needs_.upper_bound(from);
  if (!failed.server || after == needs_.begin() || after != needs_.upper_bound(to)) return false;
  const Needs& needs = std::prev(after)->second;
  std::set<NodeId> touched = cluster_.excuses().touched_between(failed.began, failed.ended);
  for (auto one = std::prev(absent_.upper_bound(from)); one != absent_.upper_bound(to); ++one)
    touched.insert(one->second.begin(), one->second.end());
  return touched.size() <= needs.dispensable && !touched.contains(failed.server) &&
         std::ranges::find_first_of(touched, needs.each) == touched.end();
}

bool CauseCheck::is_near_fault(const sim::Request& request) const {
  if (!cluster_.excuses().touched_between(request.began, request.ended).empty() ||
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
         failed.began <= since + settling_time(cluster_.scenario());
}

bool CauseCheck::is_allowed(const sim::Request& failed, const Allowance& allowance) const {
  if (!has_any_of(failed.form, allowance.forms) || !has_any_of(failed.detail, allowance.answers))
    return false;
  if (allowance.applies && !allowance.applies(cluster_.scenario())) return false;
  if (allowance.needs_fault && !is_near_fault(failed)) return false;
  // Failed requests must not explain each other. Otherwise all of them could fail.
  const auto is_circular = [&](const sim::Request& one) {
    if (one.form == failed.form) return one.answer != Answer::kServed;
    return one.answer == Answer::kFailed && has_any_of(failed.form, allowance.causes) &&
           !is_near_fault(one);
  };
  const auto is_cause = [&](const sim::Request& one) {
    // A request has no effect if it was declined, or has only led to another attempt.
    const bool leads_on = one.answer == Answer::kNone && !one.detail.empty();
    return !leads_on && one.began < failed.ended &&
           failed.began - one.ended <= settling_time(cluster_.scenario()) &&
           one.answer != Answer::kDeclined && has_any_of(one.form, allowance.causes) &&
           !is_circular(one);
  };
  return allowance.causes.empty() ||
         std::ranges::any_of(cluster_.simulation().ledger().requests(), is_cause);
}

// Until the faults end, the network of most seeds loses or delays some messages, and some clients
// stall. That explains single failures, but not a form that keeps failing.
bool CauseCheck::is_chance(const sim::Request& failed) {
  const Scenario& scenario = cluster_.scenario();
  const TrueTime end = TrueTime{} + final_phase_of(scenario);
  if (client_of(cluster_, failed).spec.stall_ppm.low != 0)
    return failed.began < end + settling_time(scenario);
  // What was delayed before the end may still be on its way.
  if (failed.began > end + microseconds(scenario.network.slow_latency_us.low)) return false;
  if (scenario.network.loss_ppm.low == 0 && scenario.network.slow_ppm.low == 0) return false;
  if (has_timed_out_connecting(failed)) return true;  // no server has seen its form
  std::vector<TrueTime>& row = failures_in_a_row_[failed.form];
  row.push_back(failed.began);
  return row.size() <= kUnluckyInARow || failed.began < row.front() + settling_time(scenario);
}

bool CauseCheck::has_cause(const sim::Request& failed) {
  Excuses& excuses = cluster_.excuses();
  const auto count = [&](const std::string& excuse) {
    excuses.count(excuse);
    return true;
  };
  if (!was_spared(failed)) {
    if (excuses.excuses_between(Excuse::kFailedRequest, NodeId(), failed.began, failed.ended))
      return true;
    if (was_out_of_service(failed))
      return count("a request fails because a node is out of service");
  }
  for (const Allowance& allowance : cluster_.system().allowances) {
    if (is_allowed(failed, allowance)) return count(allowance.name);
  }
  if (has_found_damage(failed, cluster_)) return count("a request finds damage on a disk");
  if (has_crossed_a_closing(failed, cluster_))
    return count("a full node closes an idle connection");
  if (has_hardly_waited(failed, cluster_.scenario()))
    return count("a client gives up within a few round trips");
  return is_chance(failed) && count("a request fails by a chance loss, delay or stall");
}

std::optional<Violation> CauseCheck::judge() {
  if (cluster_.has_stopped_for_damage()) {
    cluster_.excuses().skip("failed requests, because a majority of the disks is damaged");
    return std::nullopt;
  }
  for (const sim::Request& one : requests_of(cluster_)) {
    // The testbed's operator is a fault, and no client.
    if (one.client.value >= SimCluster::kFirstClient + cluster_.clients().size()) continue;
    if (one.answer == Answer::kServed) failures_in_a_row_.erase(one.form);
    if (one.answer != Answer::kFailed || has_cause(one)) continue;
    const sim::Simulation& simulation = cluster_.simulation();
    return Violation{.property = "failure-has-cause",
                     .sentence = simulation.name(one.client) + " sent " + one.form +
                                 (one.server ? " to " + simulation.name(one.server) : "") + " at " +
                                 seconds_text(one.began) + ", and it failed at " +
                                 seconds_text(one.ended) + " with " + quote_json(one.detail) +
                                 ", although no fault explains that",
                     .at = one.ended,
                     .event = cluster_.event_recorded_at(one.ended),
                     .stuck = one.form + " fails without a cause",
                     .cause = one.form.substr(one.form.starts_with('/') ? 1 : 0)};
  }
  return std::nullopt;
}

}  // namespace plumbline::scenarios
