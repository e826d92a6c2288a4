#include "reports/diagram/heartbeats.h"

#include <map>
#include <numeric>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace plumbline::reports {
namespace {

// Disjoint sets of events.
class Exchanges {
 public:
  explicit Exchanges(const Diagram& diagram) : parent_(diagram.events.size()) {
    std::iota(parent_.begin(), parent_.end(), std::size_t{0});
    for (const Diagram::Arrow& arrow : diagram.arrows) parent_[of(arrow.ended)] = of(arrow.sent);
  }

  std::size_t of(std::size_t event) {
    while (parent_[event] != event) {
      parent_[event] = parent_[parent_[event]];
      event = parent_[event];
    }
    return event;
  }

 private:
  std::vector<std::size_t> parent_;
};

// The record of a disk call belongs to a later event than the call.
std::set<std::uint64_t> events_that_use_disks(const Diagram& diagram, const Trace& trace) {
  std::set<std::uint64_t> completions;
  for (const Diagram::Event& event : diagram.events) {
    for (const Diagram::Line& line : event.lines) {
      if (line.kind.starts_with("disk.")) completions.insert(event.number);
    }
  }
  std::set<std::uint64_t> users = completions;
  for (const TraceEvent& event : trace.events) {
    if (completions.contains(event.event)) users.insert(event.scheduled_by);
  }
  return users;
}

std::vector<std::size_t> busy_events(const Diagram& diagram, const Trace& trace) {
  std::vector<std::size_t> busy = diagram.steps;
  if (diagram.failed_in) busy.push_back(*diagram.failed_in);
  const std::set<std::uint64_t> disk_users = events_that_use_disks(diagram, trace);
  std::set<std::pair<std::size_t, std::string_view>> reported;
  for (std::size_t i = 0; i < diagram.events.size(); ++i) {
    const Diagram::Event& event = diagram.events[i];
    bool is_busy = diagram.lanes[event.lane].is_client || !event.state.empty() ||
                   disk_users.contains(event.number);
    for (const Diagram::Line& line : event.lines) {
      if (line.kind.starts_with("net.") || line.kind == "stream.chunk") continue;
      if (reported.emplace(event.lane, line.text).second) is_busy = true;
    }
    if (is_busy) busy.push_back(i);
  }
  return busy;
}

}  // namespace

void mark_heartbeats(Diagram& diagram, const Trace& trace) {
  Exchanges exchanges(diagram);
  std::vector<bool> is_busy(diagram.events.size());
  for (const std::size_t event : busy_events(diagram, trace)) is_busy[exchanges.of(event)] = true;
  std::map<std::tuple<std::size_t, std::size_t, std::string_view>, std::string_view> fates;
  for (Diagram::Arrow& arrow : diagram.arrows) {
    if (is_busy[exchanges.of(arrow.sent)] || (!arrow.is_lost && !arrow.mishap.empty())) continue;
    const auto [fate, is_first] =
        fates.try_emplace({diagram.events[arrow.sent].lane, arrow.to_lane, arrow.kind});
    arrow.is_heartbeat = !is_first && fate->second == arrow.mishap;
    fate->second = arrow.mishap;
  }
}

}  // namespace plumbline::reports
