#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/ledger_marks.h"
#include "sim/disk/writers.h"
#include "sim/net/mishaps.h"
#include "sim/trace/trace_texts.h"

namespace plumbline::sim {

// What a complete trace holds beside its records. The hash covers none of it.
struct TraceDetails {
  struct Event {
    TrueTime time;
    std::uint64_t scheduled_by = 0;
    NodeId node;  // none if the event was the simulator's own, or its node could not run it
  };

  // A node has taken an item from a queue when the run had `before` records.
  struct Handover {
    std::uint64_t event = 0;
    std::uint64_t before = 0;
    std::uint64_t queued_in = 0;  // an event
  };

  // A step of a request over a connection, at the caller.
  struct Call {
    enum class Step : std::uint8_t { kSent, kAnswered, kFailed };
    std::uint64_t event = 0;
    NodeId node;
    NodeId server;  // none if no machine has its name
    Step step = Step::kSent;
    std::string name;
    std::string detail = {};  // of a failure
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
  std::map<NodeId, Writers> writers = {};  // for the remarks on what a loss of power takes
  std::vector<Handover> handovers = {};
  std::vector<Call> calls = {};
  std::map<std::uintptr_t, Call> open_calls = {};  // their order varies, and must not matter
  // For `replay --strace`: these nodes pass the system calls of their programs, one on each line,
  // to the function. Both are set before the first event.
  std::set<NodeId> straced = {};
  std::function<void(NodeId, std::string_view lines)> take_system_calls = {};

  void note_taken(const Handover& handover);
  // If the caller has named the call in this event, that name replaces the one in `call`.
  void begin_call(const void* handle, Call call);
  void end_call(const void* handle, std::uint64_t event, marks::Answer answer,
                std::string_view detail);

  // The members of the header, each after a comma.
  std::string json_members() const;
};

inline bool is_straced(const TraceDetails* details, NodeId node) {
  return details != nullptr && details->straced.contains(node);
}

}  // namespace plumbline::sim
