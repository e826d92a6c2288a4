#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "reports/run/run_files.h"

namespace plumbline::reports {

// What one node did in one event of the simulator. Most events have one moment. The event of a
// fault has one for the world, and one for each node that the fault strikes. A further moment
// begins whenever a node takes an item from a queue, and its cause is the moment that queued the
// item.
struct Moment {
  std::uint64_t event = 0;
  std::int64_t time_ns = 0;
  std::uint32_t node = 0;  // 0 is the world
  bool is_client = false;

  // The edges of happens-before. Each is the index of an earlier moment.
  std::optional<std::size_t> cause;     // sent the message, set the timer or called the disk
  std::optional<std::size_t> previous;  // of the same node

  // A piece of work begins with an arrival or a timer, and goes on after each call of the disk or
  // of a worker. This is its first moment.
  std::size_t work = 0;

  std::vector<const TraceRecord*> records;
  std::vector<std::string_view> logs;
  std::vector<std::string_view> probes;
  std::string_view status;  // before the moment
  std::string_view state;
  std::string_view new_status;  // empty if it has not changed
  std::string_view new_state;
  const TraceMishap* late_arrival = nullptr;  // what arrived was delayed or repeated

  // Operations, by their index in the history.
  std::vector<std::size_t> called;  // at a client
  std::vector<std::size_t> ended;
  std::optional<std::size_t> received;  // at a server
  std::vector<std::size_t> answered;
  std::vector<std::uint32_t> written_to;  // the nodes that get bytes which it wrote to connections
  std::map<std::uint32_t, std::string> written_calls = {};  // by node: see Trace::call_of()
  std::vector<const TraceCall*> failed_calls = {};
  std::optional<std::uint64_t> taken_before = {};  // it begins with an item, before this record

  bool is_server() const { return node != 0 && !is_client; }
};

// Of a kind of record. The end of a stream counts, because it often completes a request.
bool is_arrival(std::string_view kind);

// In the order of the run. They point into `run`. Empty unless its trace is complete.
std::vector<Moment> moments_of(const RunFiles& run);

}  // namespace plumbline::reports
