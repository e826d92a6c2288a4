#include "scenarios/subjects/maelstrom/session.h"

#include <algorithm>
#include <optional>
#include <string>

#include "checker/guarantees/split_polls.h"
#include "scenarios/subjects/maelstrom/checks.h"
#include "scenarios/subjects/maelstrom/requests.h"

namespace plumbline::programs {

using checker::Operation;
using checker::Value;

Session::Session(World& world, ProgramCluster& cluster, std::uint32_t client)
    : cluster_(cluster),
      workload_(workload_named(cluster.scenario().workloads.front().kind)),
      caller_(world, cluster),
      client_(client),
      own_node_(cluster.nodes()[(client - 1) % cluster.nodes().size()]),
      node_(own_node_) {}

bool Session::ask(Yield& yield, const Call& call) {
  scenarios::Recorder& recorder = cluster_.recorder();
  const std::int64_t process =
      node_ == own_node_ ? client_ : std::ssize(cluster_.clients()) + node_.value;
  last_ = call.name.empty() ? recorder.invoked(process, call.function, call.key, call.arguments)
                            : recorder.invoked(process, call.name, call.key, call.arguments);
  const std::optional<Json> body = caller_.call(yield, node_, request_body(workload_, last()));
  Result<Operation> answer = body ? read_answer(workload_, last(), *body) : last();
  if (body && answer && cluster_.scenario().program->as_maelstrom) {
    if (const Status exact = check_members(workload_, last(), *body); !exact)
      answer = exact.error();
  }
  if (!answer) {
    caller_.reject_answer(answer.error().detail);
    answer = last();
  }
  if (!body)
    answer->set_note(was_disturbed_since({last().invoked_at}) ? kTimeoutInFault : kTimeout);
  answer->set_server(cluster_.simulation().name(node_));
  recorder.answered(last_, *answer);
  if (last().outcome != checker::Outcome::kOk) return false;
  if (workload_.name != "kafka") return true;
  for (const Operation& part : split_poll(last())) {
    if (checker::last_polled(part) >= 0)
      cluster_.history_of_log(part.key.str()).operations.push_back(part);
  }
  return true;
}

bool Session::perform(Yield& yield, const Call& call) {
  if (call.name != "poll") return ask(yield, call);
  if (call.is_of_new_consumer) offsets_.clear();
  if (!fetch_offsets(yield, call.arguments)) return false;
  Call poll{.name = "poll"};
  for (const Value& key : call.arguments)
    poll.arguments.emplace_back(Value::List{key, offsets_[key]});
  if (!ask(yield, poll)) {
    if (last().note() == kTimeout) skip_polled_records();
    return false;
  }
  Call commit{.name = "commit_offsets"};
  for (const Operation& part : split_poll(last())) {
    const std::int64_t offset = checker::last_polled(part);
    if (offset < 0 || offset == INT64_MAX) continue;
    commit.arguments.emplace_back(Value::List{part.key.view(), offset});
    offsets_[part.key.view()] = offset + 1;
  }
  return commit.arguments.empty() || ask(yield, commit);
}

bool Session::fetch_offsets(Yield& yield, const Value::List& keys) {
  if (std::ranges::all_of(keys, [&](const Value& key) { return offsets_.contains(key); }))
    return true;
  if (!ask(yield, {.arguments = keys, .name = "list_committed_offsets"})) return false;
  for (const Value& pair : last().results) {
    const std::string key(pair.list()[0].text());
    offsets_.emplace(key, std::max<std::int64_t>(0, pair.list()[1].number()));
  }
  return true;
}

// A correct node may need longer than the timeout to return a whole log.
void Session::skip_polled_records() {
  for (auto& [name, offset] : offsets_) {
    const std::string key(name.text());
    offset = std::max(offset, checker::highest_polled(cluster_.history_of_log(key), key));
  }
}

// Faults of messages spare those of the clients.
bool Session::was_disturbed_since(TrueTime start) const {
  return std::ranges::any_of(cluster_.fault_periods(), [&](const scenarios::FaultPeriod& period) {
    using enum scenarios::FaultFamily;
    const scenarios::FaultFamily family = family_of(period.fault.kind);
    return period.ended >= start && family != kNetwork && family != kMoment && family != kClock;
  });
}

}  // namespace plumbline::programs
