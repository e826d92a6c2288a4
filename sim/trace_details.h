#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/mishaps.h"
#include "sim/trace_texts.h"

namespace plumbline::sim {

// What a complete trace holds beside its records. The hash covers none of it.
struct TraceDetails {
  struct Event {
    TrueTime time;
    std::uint64_t scheduled_by = 0;
    NodeId node;  // none if the event was the simulator's own, or its node could not run it
  };

  std::vector<Event> events{1};                             // by number; 0 is the start of the run
  std::set<std::pair<std::uint64_t, std::size_t>> reached;  // event, and index of the probe
  Mishaps mishaps;
  TraceTexts texts;
  // By kind of message, a text for the two numbers of its label: "term {a}, prev {b}".
  std::map<std::string, std::string> labels;
  // Words for {a:name} whose numbers are not their hashes.
  std::map<std::uint64_t, std::string> names;
  // By number of a record, what readers append to its text.
  std::map<std::uint64_t, std::string> remarks;
  // If set, it adds to `texts` what the process has printed. It is called before each record and
  // log line, and with `next` before that node's code runs. Node 0 is the simulator.
  std::function<void(std::optional<NodeId> next)> collect_output;

  // The members of the header, each after a comma.
  std::string json_members() const;
};

}  // namespace plumbline::sim
