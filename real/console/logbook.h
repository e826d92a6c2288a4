#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <set>

#include "nodes/service/front/front.h"
#include "nodes/world/notice.h"
#include "real/console/recent_past.h"
#include "real/meters/meters.h"

namespace plumbline::console {

// Sends this node's news to all members, and keeps theirs. So each node can show the whole store,
// also what a member reported before it died. It outlives the starts of a node in its process.
class Logbook {
 public:
  struct Ports {
    real::Meters& meters;
    service::Front& front;
    std::function<std::set<NodeId>()> members;
    std::function<void(wire::News&)> complete = [](wire::News&) {};
  };

  void note(const Notice& notice);
  // At each start of the node. REQUIRES: the ports live as long as that node.
  void start(Ports ports);

  // The answer to the request "nodes".
  browse::Object describe_nodes() const;
  // The same with traffic, events, and why this node is not ready.
  browse::Object describe_all(Yield& yield) const;

 private:
  struct Noted {
    std::uint64_t number = 0;
    Instant at;
    Notice notice;
  };

  wire::News make_news(const Ports& ports) const;
  void send_news(const Ports& ports);

  std::uint64_t life_ = 0;
  std::deque<Noted> noted_;
  RecentPast past_;
  std::optional<Ports> ports_;
};

}  // namespace plumbline::console
