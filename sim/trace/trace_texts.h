#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::sim {

// The values are those of TRACE_FORMAT.md.
enum class TextType : std::uint8_t { kLog, kOutput, kStatus, kState };

// A point in a run.
struct TraceMoment {
  std::uint64_t records = 0;  // emitted until then
  TrueTime time;
  std::uint64_t event = 0;
};

// The lines of text in a complete trace. When they exceed a limit, the oldest ones are dropped,
// because a failure is at the end of its run.
class TraceTexts {
 public:
  static constexpr std::size_t kLineBytesMax = 4'096;
  // For each type. A line counts with kLineCost bytes more than it has.
  static constexpr std::size_t kBytesMax = 32 << 20;
  static constexpr std::size_t kLineCost = 64;

  // Adds each line of the text.
  void add_lines(TextType type, NodeId node, TraceMoment at, std::string_view text);
  // Adds the text, unless it equals the last one of this type and node.
  void add_if_changed(TextType type, NodeId node, TraceMoment at, std::string_view text);

  // The members `texts` and `texts_dropped` of the header, each after a comma.
  std::string json_members() const;

 private:
  struct Line {
    std::uint64_t number = 0;  // among the lines of all types
    TextType type = TextType::kLog;
    NodeId node;
    TraceMoment at;
    std::string text;
  };
  struct Lines {
    std::deque<Line> kept;
    std::size_t bytes = 0;
  };

  void add(TextType type, NodeId node, TraceMoment at, std::string_view line);

  std::map<TextType, Lines> lines_;
  std::map<std::pair<TextType, NodeId>, std::string> last_;
  std::uint64_t added_ = 0;
};

}  // namespace plumbline::sim
