#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/run/run_files.h"

namespace plumbline::reports {

// What the space-time diagram of a run shows. It has no geometry, and its texts are not escaped.
// The parts refer to each other by their places in the lists.
struct Diagram {
  // It holds until the next status of the lane.
  struct Status {
    std::int64_t from_ns = 0;
    std::string text;  // "down", "paused", "up", or what the system reports
  };

  struct Lane {
    std::string name;
    bool is_client = false;
    std::vector<Status> statuses;
  };

  struct Line {
    std::string kind;  // that of a record, "log", "stderr" or "probe"
    std::string text;
  };

  // What one node did in one event of the simulator.
  struct Event {
    std::int64_t at_ns = 0;
    std::uint64_t number = 0;
    std::size_t lane = 0;
    std::vector<Line> lines;
    std::string state;  // of the node after the event; empty if it has not changed
  };

  // A message, or bytes of a connection.
  struct Arrow {
    std::size_t sent = 0;
    std::size_t ended = 0;  // equals `sent` if the message never left its sender
    std::size_t to_lane = 0;
    std::string kind;   // "append"; for a connection, "18 bytes"
    std::string label;  // "append(term 2, prev 46)"
    bool is_lost = false;
    std::string mishap;               // "delayed by fault 4 (delay)"; empty if there was none
    std::vector<std::string> faults;  // the ids that `mishap` names
    bool is_heartbeat = false;
  };

  std::vector<Lane> lanes;         // the world, and then the nodes and clients
  std::vector<Event> events;       // in the order of the run
  std::vector<Arrow> arrows;       // in the order of their ends
  std::vector<std::size_t> steps;  // the event of each step of the story
  std::vector<std::size_t> lane_of_operation;
  std::vector<FaultPeriod> faults;
  std::int64_t failed_at_ns = 0;
  std::optional<std::size_t> failed_in;  // none if a checker found the failure after the run
  std::optional<std::int64_t> stalled_at_ns = {};  // when progress ended
};

// The trace may be partial or missing.
Diagram diagram_of(const RunFiles& run);

}  // namespace plumbline::reports
