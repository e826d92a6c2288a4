#include "sim/net/mishaps.h"

#include "sim/trace/trace_json.h"

namespace plumbline::sim {

Mishaps::FaultId Mishaps::find(Harm harm, NodeId from, NodeId to) const {
  return find_ ? find_(harm, from, to) : std::nullopt;
}

std::optional<Mishaps::Mishap> Mishaps::find_delay(const Departure& departure) {
  const auto fault_of = [&](Harm harm) { return find(harm, departure.from, departure.to); };
  if (departure.state.blocked) return Mishap{Type::kDelayed, fault_of(Harm::kBlock)};
  if (departure.state.clogged) return Mishap{Type::kDelayed, fault_of(Harm::kClog)};
  if (departure.delay <= departure.settings.delay_max) return std::nullopt;
  FaultId fault = fault_of(Harm::kDelay);
  if (departure.is_chunk) {
    if (!fault) fault = fault_of(Harm::kLoss);  // A lost chunk is sent again.
    Backlog& backlog = backlogs_[{departure.from, departure.to}];
    const TrueTime arrival = departure.now + departure.delay;
    if (arrival > backlog.until) backlog = {arrival, fault};
    if (!fault) fault = backlog.fault;
  }
  return Mishap{Type::kDelayed, fault};
}

std::uint32_t Mishaps::note_departure(const Departure& departure) {
  std::vector<Mishap> mishaps;
  if (departure.is_repetition) {
    mishaps.push_back({Type::kRepeated, find(Harm::kDuplicate, departure.from, departure.to)});
  }
  if (const auto delay = find_delay(departure)) mishaps.push_back(*delay);
  if (mishaps.empty()) return 0;
  tickets_.push_back(std::move(mishaps));
  return static_cast<std::uint32_t>(tickets_.size() - 1);
}

std::uint32_t Mishaps::note_late(std::uint32_t fault, bool is_repetition) {
  tickets_.push_back({{is_repetition ? Type::kRepeated : Type::kDelayed, fault}});
  return static_cast<std::uint32_t>(tickets_.size() - 1);
}

void Mishaps::note_arrival(std::uint64_t record, std::uint32_t ticket) {
  for (const Mishap& mishap : tickets_[ticket]) by_record_.emplace_back(record, mishap);
  if (releasing_) by_record_.emplace_back(record, *releasing_);
}

void Mishaps::note_loss(std::uint64_t record, Harm harm, NodeId from, NodeId to) {
  by_record_.emplace_back(record, Mishap{Type::kLost, find(harm, from, to)});
}

void Mishaps::note_death(NodeId node, Incarnation incarnation) {
  deaths_[{node, incarnation}] = find(Harm::kDown, node, node);
}

void Mishaps::note_loss_by_death(std::uint64_t record, NodeId node, Incarnation incarnation) {
  by_record_.emplace_back(record, Mishap{Type::kLost, deaths_[{node, incarnation}]});
}

void Mishaps::note_held(NodeId node, TrueTime due, bool is_paused) {
  const FaultId fault = find(is_paused ? Harm::kPause : Harm::kSlowProcessor, node, node);
  if (is_paused || fault) held_[{node, due}] = fault;
}

void Mishaps::begin_release(NodeId node, TrueTime due) {
  const auto held = held_.find({node, due});
  if (held != held_.end()) releasing_ = Mishap{Type::kDelayed, held->second};
}

std::string Mishaps::json() const {
  return json_list(by_record_, [](const auto& one) {
    const auto& [record, mishap] = one;
    return "[" + std::to_string(record) + "," + std::to_string(static_cast<int>(mishap.type)) +
           (mishap.fault ? "," + std::to_string(*mishap.fault) : "") + "]";
  });
}

}  // namespace plumbline::sim
