// What must happen once nothing strikes any more outside of what stays (R-raft-24, R-raft-19,
// R-raft-20): every operation ends, every replica of the core catches up, and a write succeeds
// soon. Names what does not.

#include <algorithm>
#include <ranges>

#include "checker/history/text.h"
#include "nodes/base/quote_json.h"
#include "scenarios/run/first_writes.h"
#include "scenarios/run/reload_check.h"
#include "scenarios/run/rest_check.h"
#include "scenarios/run/restore_check.h"
#include "scenarios/run/short_status.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/run/stuck.h"
#include "scenarios/spec/timeouts.h"

namespace plumbline::scenarios {
namespace {

constexpr std::string_view kOwnCondition = "not-recovered";
constexpr std::string_view kClientWaits = "client-waits";

// One cause often makes several things stuck. The first stall counts.
std::vector<Stall> stuck_nodes(const SimCluster& cluster, const std::set<NodeId>& outside) {
  std::vector<Stall> stalls = cluster.stalls(outside);
  std::ranges::stable_sort(stalls, std::greater(), &Stall::is_outage);
  if (stalls.empty() && !cluster.has_recovered(outside)) {
    stalls.push_back(
        {std::string(kOwnCondition), {}, "the system's condition for recovery does not hold"});
  }
  return stalls;
}

std::string leaders_of(const SimCluster& cluster, const std::set<NodeId>& outside) {
  std::vector<std::string> statuses;
  for (const NodeId node : cluster.nodes()) {
    if (!outside.contains(node) && cluster.simulation().node(node) != nullptr)
      statuses.push_back(cluster.status_of(node));
  }
  if (cluster.system().leader_term && !cluster.leader()) return "no leader";
  return describe_leaders(statuses);
}

// A client may also wait outside of the history: in a request, or between two of them.
std::string describe_wait(const SimCluster& cluster, const ClientSlot& slot) {
  const auto operations = std::views::reverse(cluster.recorder().history().operations);
  const auto last = std::ranges::find(operations, slot.id, &checker::Operation::process);
  if (last != operations.end() && last->returned_at == checker::kNever) {
    return ", waiting since " + seconds_text(TrueTime{last->invoked_at}) + " for the answer to " +
           (last->key.empty() ? checker::call_text(*last)
                              : std::string(last->name()) + " of key " + last->key);
  }
  std::string text = slot.awaited.empty() ? "" : ", waiting for " + slot.awaited;
  const auto requests = std::views::reverse(cluster.simulation().ledger().requests());
  const NodeId client(SimCluster::kFirstClient + slot.id - 1);
  if (const auto sent = std::ranges::find(requests, client, &sim::Request::client);
      sent != requests.end()) {
    text += "; its last request was " + sent->form + " to " + name_of(sent->server) + " at " +
            seconds_text(sent->began);
    if (sent->ended == TrueTime::never()) return text + ", which has no answer";
    return text + (sent->detail.empty() ? "" : ", which ended with " + quote_json(sent->detail));
  }
  return text + (last == operations.end() ? "" : "; its last was " + std::string(last->name()));
}

}  // namespace

// Once done in peace, an idle cluster says nothing new: the run ends before its time. In safety
// mode faults strike to the end.
bool SimRun::finished() const {
  if (restore_) return restore_->is_done();
  return reload_ ? reload_->is_done() : rest_ ? rest_->is_done() : has_settled();
}

bool SimRun::has_settled() const {
  return all_is_well() && !nemesis_.waits_for_members() && cluster_.now() >= steady_until_;
}

bool SimRun::all_is_well() const {
  if (is_reloading()) return true;
  return scenario_.mode == Mode::kLiveness && in_peace_ && cluster_.all_clients_done() &&
         cluster_.has_recovered(nemesis_.outside());
}

std::optional<TrueTime> SimRun::healed_at() const {
  if (scenario_.mode != Mode::kLiveness || !in_peace_) return std::nullopt;
  return peace_at_;
}

// Looks when the time is up, for what is wrong then may be well again at the end of the run.
void SimRun::ask_for_recovery() {
  const Duration timeout = milliseconds(scenario_.cluster.election_timeout_ms.low);
  const Duration detection = milliseconds(detection_ms(scenario_.cluster));
  const Duration bound = detection + timeout * scenario_.recovery_timeouts;
  cluster_.at(peace_at_ + bound, [this, timeout, detection, bound] {
    const checker::History& history = cluster_.recorder().history();
    const SuccessfulWrites writes(history);
    const auto first = writes.first_after(peace_at_);
    const bool in_time = first && *first <= peace_at_ + bound;
    const bool tried =
        writes_were_tried(history, peace_at_ + detection, timeout, scenario_.recovery_timeouts);
    if (in_time || !tried || cluster_.has_stopped_for_damage()) return;
    late_recovery_ =
        stalled("of the writes called after the last fault, none succeeded within " +
                    std::to_string(scenario_.recovery_timeouts) + " election timeouts (" +
                    std::to_string(bound.ns / 1'000'000) + " ms)",
                Stall{"no-write-in-time", {}, "no write succeeds in time"});
  });
}

void SimRun::ask_for_steady_terms() {
  const Duration timeout = milliseconds(scenario_.cluster.election_timeout_ms.low);
  const TrueTime from = peace_at_ + milliseconds(detection_ms(scenario_.cluster)) +
                        timeout * scenario_.steady_timeouts;
  steady_until_ = from + timeout * scenario_.steady_timeouts;
  for (std::int64_t n = 0; n <= scenario_.steady_timeouts; ++n) {
    cluster_.at(from + timeout * n, [this] { look_at_terms(); });
  }
}

void SimRun::look_at_terms() {
  const auto election = cluster_.new_election(nemesis_.outside());
  if (!election || unsteady_term_) return;
  unsteady_term_ =
      stalled("an election without a fault: " + *election + " after " +
                  std::to_string(scenario_.steady_timeouts) + " election timeouts without a fault",
              Stall{"needless-election", {}, "an election without a fault"});
}

std::optional<Violation> SimRun::stuck() const {
  if (scenario_.mode != Mode::kLiveness || all_is_well()) return std::nullopt;
  if (cluster_.has_stopped_for_damage()) return std::nullopt;
  // The run may end just when a periodic entry is on its way to the followers.
  if (well_at_ &&
      cluster_.now() <= *well_at_ + milliseconds(scenario_.cluster.election_timeout_ms.low))
    return std::nullopt;
  return stalled(
      "not recovered " + std::to_string(scenario_.quiet_ms / 1000) + " s after the last fault", {});
}

Violation SimRun::stalled(const std::string& sentence, std::optional<Stall> cause) const {
  const sim::Simulation& simulation = cluster_.simulation();
  const std::set<NodeId> outside = nemesis_.outside();
  Violation found{.property = "liveness",
                  .sentence = sentence,
                  .at = simulation.now(),
                  .event = simulation.events(),
                  .stalls = stuck_nodes(cluster_, outside),
                  .nodes = describe_nodes()};
  for (Stall& client : stuck_clients()) found.stalls.push_back(std::move(client));
  if (cause) {
    found.stalls.insert(found.stalls.begin(), *cause);
  } else {
    if (found.stalls.empty())
      found.stalls.push_back({std::string(kClientWaits), {}, "a client has not finished"});
    found.sentence += ": " + found.stalls.front().text;
  }
  Stall& first = found.stalls.front();
  found.cause = first.kind;
  found.stuck =
      first.kind == kClientWaits ? "a client has not finished" : without_particulars(first.text);
  // These stalls have many causes, which the roles of the nodes tell apart.
  const bool is_vague = first.kind == kOwnCondition || first.kind == kClientWaits;
  if (const std::string leaders = is_vague ? leaders_of(cluster_, outside) : ""; !leaders.empty()) {
    found.cause += "/" + leaders;
    found.sentence += ", with " + leaders;
    first.text += ", with " + leaders;
  }
  for (const NodeId node : outside) {
    found.stalls.push_back(
        {"excused", node,
         simulation.name(node) + " need not recover, because a fault on it stays"});
  }
  return found;
}

std::vector<Stall> SimRun::stuck_clients() const {
  std::vector<Stall> stalls;
  for (const ClientSlot& slot : cluster_.clients()) {
    if (slot.done) continue;
    const std::string what = "c" + std::to_string(slot.id) + " has not finished (operation " +
                             std::to_string(std::min(static_cast<std::int64_t>(slot.next_operation),
                                                     slot.spec.operations.low)) +
                             " of " + std::to_string(slot.spec.operations.low) +
                             " of the workload " + slot.spec.kind + describe_wait(cluster_, slot);
    stalls.push_back(
        {std::string(kClientWaits), NodeId(SimCluster::kFirstClient + slot.id - 1), what + ")"});
  }
  return stalls;
}

}  // namespace plumbline::scenarios
