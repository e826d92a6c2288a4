#include "scenarios/subjects/maelstrom/arrivals.h"

#include <utility>

#include "scenarios/spec/scenario_file.h"

namespace plumbline::programs {

Arrivals::Arrivals(scenarios::SimCluster& cluster)
    : cluster_(cluster),
      end_(TrueTime{} + faults_end(cluster.scenario())),
      generator_(cluster.scenario(), cluster.random()) {
  for (const scenarios::ClientSlot& slot : cluster.clients()) plan(slot.id, 0);
  cluster.at(end_, [this] {
    for (const auto& [client, receiver] : std::exchange(free_, {})) receiver(std::nullopt);
  });
}

void Arrivals::await(std::uint32_t client, Receiver receiver) {
  if (cluster_.now() >= end_) return receiver(std::nullopt);
  free_[client] = std::move(receiver);
  hand_over(client);
}

// With a rate, the time consists of equal periods, in each of which each client has one arrival.
void Arrivals::plan(std::uint32_t client, std::uint64_t number) {
  const scenarios::WorkloadSpec& spec = cluster_.scenario().workloads.front();
  const std::optional<std::int64_t> rate = cluster_.scenario().program->requests_per_hour;
  if (rate == 0 || std::cmp_greater_equal(number, spec.operations.high)) return;
  const Key key = Key("workload.think").with(client).with(number);
  TrueTime at = cluster_.now();
  if (rate) {
    const Duration period = seconds(3'600) * spec.clients.low / *rate;
    const Duration start = period * static_cast<std::int64_t>(number);
    at = TrueTime{} + cluster_.random().between(key, start, start + period);
  } else {
    at = at + cluster_.random().between(key, milliseconds(spec.think_ms.low),
                                        milliseconds(spec.think_ms.high));
  }
  if (at < end_) cluster_.at(at, [this, client, number] { arrive(client, number); });
}

void Arrivals::arrive(std::uint32_t client, std::uint64_t number) {
  plan(client, number + 1);
  Call call = generator_.draw(client, number);
  if (!cluster_.random().enabled(Key("op.enabled").with(client).with(number))) return;
  ++counts_["due"];
  waiting_.push_back(std::move(call));
  hand_over(client);
}

void Arrivals::hand_over(std::uint32_t preferred) {
  if (waiting_.empty() || free_.empty()) return;
  const auto next = free_.lower_bound(preferred);
  free_.extract(next == free_.end() ? free_.begin() : next).mapped()(std::move(waiting_.front()));
  waiting_.pop_front();
  ++counts_["sent"];
  PLUMB_ASSERT(waiting_.empty() || free_.empty(), "no call waits while a client is free");
}

}  // namespace plumbline::programs
