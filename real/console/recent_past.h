#pragma once

#include <array>
#include <deque>
#include <map>
#include <set>

#include "network/wire/messages.pb.h"
#include "nodes/base/ids.h"
#include "nodes/service/front/metrics_text.h"
#include "real/browse/json_text.h"

namespace plumbline::console {

// What one node knows of all nodes from their news: their state, the requests of the last hour, and
// recent events. A value without I/O. Its times are ages, so no two clocks need to agree.
class RecentPast {
 public:
  static constexpr Duration kSlot = seconds(10);
  static constexpr std::size_t kSlotsMax = 360;
  static constexpr std::size_t kEventsMax = 100;

  void take(NodeId from, const wire::News& news, Instant now);
  void keep_only(const std::set<NodeId>& nodes);

  // Each returns a JSON array.
  Bytes describe_nodes(Instant now) const;
  Bytes describe_traffic(Instant now) const;
  Bytes describe_events(Instant now) const;

 private:
  struct Sender {
    wire::News news;
    Instant heard;
    std::uint64_t last_event = 0;
  };
  struct Slot {
    Instant begin;
    std::uint64_t errors = 0;
    std::array<std::uint64_t, service::Histogram::kBounds + 1> buckets = {};
  };
  struct Event {
    NodeId node;
    bool is_warning = false;
    std::string text;
  };

  void count_requests(const wire::News& before, const wire::News& news, Instant now);

  std::map<NodeId, Sender> senders_;
  std::deque<Slot> slots_;
  std::multimap<Instant, Event> events_;
};

}  // namespace plumbline::console
