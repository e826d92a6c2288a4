#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/history/result.h"

namespace plumbline::reports {

// One record of trace.bin as it lies in the file; its 64 bytes and their meaning are in
// sim/TRACE_FORMAT.md.
struct TraceRecord {
  std::int64_t time_ns = 0;
  std::uint64_t event = 0;
  std::uint64_t kind = 0;
  std::uint32_t node = 0;  // 0 is the world itself.
  std::uint32_t incarnation = 0;
  std::array<std::uint64_t, 4> numbers{};  // a, b, c, d

  bool operator==(const TraceRecord&) const = default;
};

struct TraceKind {
  std::string name;
  std::string text;  // With {a}, {b:x}, {c:ms}, {d:name} in it.
};

// The record with the number `record` is the arrival of what the node `sender` sent when the run
// had `sent_after` records.
struct TraceArrival {
  std::uint64_t record = 0;
  std::uint32_t sender = 0;
  std::uint64_t sent_after = 0;
};

// Text about a node, from when the run had `before` records. The hash does not cover it.
struct TraceText {
  enum class Type : std::uint8_t {
    kLog,
    kStderr,  // And stdout.
    kStatus,  // A few words that rarely change, such as "leader, term 3". It holds until the next.
    kState,   // One line with all that the system reports of the node. It holds until the next.
  };
  Type type = Type::kLog;
  std::uint64_t before = 0;
  std::int64_t time_ns = 0;
  std::uint64_t event = 0;
  std::uint32_t node = 0;
  std::string text;
};

// What the network did to a message or chunk. `record` is the number of its arrival or its loss.
// A record can have several. A message whose receiver has died meanwhile also has a TraceArrival.
struct TraceMishap {
  enum class Type : std::uint8_t { kLost, kDelayed, kRepeated };
  Type type = Type::kLost;
  std::uint64_t record = 0;
  std::optional<std::uint32_t> fault;  // Its id. None: chance, or a receiver that has halted.
};

// What the records do not show of one event of the simulator.
struct TraceEvent {
  std::uint64_t event = 0;
  std::uint64_t scheduled_by = 0;  // The event that sent the message, set the timer or called.
  std::int64_t time_ns = 0;
  std::uint32_t node = 0;  // 0: the simulator's own event, or one that its node could not run.
  std::vector<std::string> probes;  // Those that it reached.
};

// When the run had `before` records, the node of `event` took an item from a queue.
struct TraceHandover {
  std::uint64_t event = 0;
  std::uint64_t before = 0;
  std::uint64_t queued_in = 0;  // An event.
};

// A step of a request over a connection, at the caller.
struct TraceCall {
  enum class Step : std::uint8_t { kSent, kAnswered, kFailed };
  std::uint64_t event = 0;
  std::uint32_t node = 0;
  std::uint32_t server = 0;  // 0: not known.
  Step step = Step::kSent;
  std::string name;
  std::string detail;  // Of a failure.
};

// A trace describes itself: its first line says what the kinds in it mean, so that it can be read
// without the program that wrote it.
// "c1", but not a service such as "cache".
bool is_name_of_client(std::string_view name);

struct Trace {
  std::string seed;
  std::string hash;         // Of all records of the run, 16 hexadecimal digits.
  std::uint64_t first = 0;  // The number in the run of the first record kept, from 0,
  std::uint64_t total = 0;  // and how many the run emitted.
  std::map<std::uint32_t, std::string> nodes;
  std::map<std::uint64_t, TraceKind> kinds;
  std::map<std::uint64_t, std::string> names;
  std::vector<TraceRecord> records;    // In the order of the file, which is that of the run.
  std::vector<std::string> notes;      // What is missing of it, in words.
  std::vector<TraceArrival> arrivals;  // Only in a complete trace, like the following.
  std::vector<TraceText> texts;
  std::vector<TraceMishap> mishaps;
  std::vector<TraceEvent> events;                // By number. Event 0 is the start of the run.
  std::map<std::string, std::string> labels;     // By kind of message: "term {a}, prev {b}".
  std::map<std::uint64_t, std::string> remarks;  // By number of a record: the rest of its text.
  std::vector<TraceHandover> handovers = {};     // In the order of the run, like the following.
  std::vector<TraceCall> calls = {};

  // The record's text with its numbers in place. A kind that the file does not explain is shown by
  // its number and all four numbers. In a complete trace, an arrival also has the time of its
  // sending, and a message or chunk has the faults that touched it.
  std::string text_of(const TraceRecord& record) const;
  // "append(term 3, prev 7)" for the sending, arrival or loss of a message; otherwise empty.
  std::string label_of(const TraceRecord& record) const;
  // For bytes that arrive on a connection: "Prepare", "the answer to Prepare", or empty.
  std::string call_of(const TraceRecord& chunk) const;
  // "its call Prepare to n2 fails: deadline exceeded"
  std::string text_of_failure(const TraceCall& call) const;
  std::string name_of(const TraceRecord& record) const;
  std::string node_name(std::uint32_t node) const;
  // "n3.2": node and incarnation; "world" for the world itself.
  std::string who(const TraceRecord& record) const;
};

// A part of a run, both ends in it.
struct TimeWindow {
  std::int64_t from_ns = 0;
  std::int64_t to_ns = 0;

  bool contains(std::int64_t time_ns) const { return from_ns <= time_ns && time_ns <= to_ns; }
  bool overlaps(std::int64_t from, std::int64_t to) const { return from <= to_ns && from_ns <= to; }
};

// A record that the end of the file cuts off is left out and noted; a first line that is no
// header, or one of another format, is a problem.
checker::Result<Trace> parse_trace(std::string_view content, const std::string& file_name);
checker::Result<Trace> read_trace(const std::string& path);

}  // namespace plumbline::reports
