#include "reports/run/stacks.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kLossesShownMax = 4;
constexpr std::size_t kStackBytesMax = 200'000;

std::string replaced_in(std::string text, std::string_view mark, std::string_view by) {
  for (std::size_t at = 0; (at = text.find(mark, at)) != std::string::npos; at += by.size())
    text.replace(at, mark.size(), by);
  return text;
}

// "loses 5 bytes; written by a (a.c:1) < b (b.c:2)" gets a line for each frame.
std::string as_stack(const std::string& loss, const std::string& remark) {
  std::string frames = replaced_in(plain(remark), " < ", "\n  ");
  frames = replaced_in(replaced_in(frames, "; and by ", "\nand by "), " by ", " by\n  ");
  return plain(loss) + frames + "\n";
}

// "  dash+0x61e1"
bool is_nameless_frame(std::string_view line) {
  const std::size_t start = line.find_first_not_of(' ');
  return start != 0 && line.contains("+0x") && !line.substr(start).contains(' ');
}

}  // namespace

std::string stacks_box(std::string_view stacks) {
  std::string text;
  bool follows_nameless = false;
  for (const std::string_view line : lines_of(stacks)) {
    if (std::exchange(follows_nameless, is_nameless_frame(line)) && follows_nameless) {
      text.pop_back();
      text.append(" < ").append(line.substr(line.find_first_not_of(' ')));
    } else {
      text += line;
    }
    text += '\n';
  }
  return preformatted_box(text);
}

bool is_loss(const Trace& trace, const TraceRecord& record) {
  const std::string name = trace.name_of(record);
  return name == "disk.bytes_lost" || name == "disk.name_lost" || name == "disk.truncation_lost";
}

std::string lost_writes_text(const Trace& trace) {
  std::set<std::string> known;
  std::vector<std::string> losses;
  for (const TraceRecord& record : trace.records) {
    if (!is_loss(trace, record)) continue;
    const std::string text = trace.text_of(record);
    const std::size_t remark = std::min(text.find("; written "), text.find("; changed "));
    if (remark == std::string::npos || !known.insert(text.substr(remark)).second) continue;
    const std::string loss = trace.node_name(record.node) + " at " +
                             seconds_number(record.time_ns, 3) + " s " + text.substr(0, remark);
    losses.push_back(as_stack(loss, text.substr(remark)));
  }
  const std::size_t left_out = losses.size() - std::min(losses.size(), kLossesShownMax);
  std::string text;
  for (std::size_t i = left_out; i < losses.size(); ++i) text += losses[i];
  if (left_out == 0) return text;
  return text + "(replay --grep _lost also prints the losses of " +
         counted(left_out, "other caller") + ")\n";
}

std::string stack_section(const RunFiles& run) {
  if (run.stacks.empty()) return "";
  return section("stacks", "Stacks, innermost call first",
                 stacks_box(run.stacks.substr(0, kStackBytesMax)));
}

}  // namespace plumbline::reports
