#include "scenarios/cli/line_filter.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <set>

#include "reports/run/trace_lines.h"
#include "scenarios/subjects/script/pattern.h"

namespace plumbline::cli {
namespace {

// Without options: how much of the run is printed before its failure.
constexpr Duration kLastLinesSpan = milliseconds(300);
constexpr std::size_t kLastLinesMax = 400;

Result<std::uint32_t> find_traced_node(const reports::Trace& trace, const std::string& name) {
  if (name == "world") return 0U;
  std::string known;
  for (const auto& [node, its_name] : trace.nodes) {
    if (name == its_name || name == std::to_string(node)) return node;
    known += its_name + ", ";
  }
  return Error{Errc::kInvalid, "--node " + name + ": this run has only " + known + "and world"};
}

bool is_earlier(const RunPoint& a, const RunPoint& b) {
  return (a.event && b.event && *a.event < *b.event) || (a.time && b.time && *a.time < *b.time);
}

std::vector<std::string> render_last_lines(const reports::Trace& trace, TrueTime end) {
  std::vector<reports::TraceLine> last = reports::list_trace_lines(trace);
  // A crash may follow a long silence.
  const std::int64_t last_record_ns = trace.records.empty() ? 0 : trace.records.back().time_ns;
  const reports::TimeWindow window{std::min(end.ns, last_record_ns) - kLastLinesSpan.ns, end.ns};
  std::erase_if(last, [&](const auto& line) {
    return !window.contains(line.time_ns) ||
           (line.record != nullptr && is_checksum(trace, *line.record));
  });
  const std::size_t skipped = last.size() - std::min(last.size(), kLastLinesMax);
  std::vector<std::string> lines;
  if (skipped > 0) {
    lines.push_back("... " + std::to_string(skipped) + " earlier records; --from shows them");
  }
  for (std::size_t i = skipped; i < last.size(); ++i) {
    lines.push_back(reports::render_trace_line(trace, last[i]));
  }
  return lines;
}

}  // namespace

Result<RunPoint> parse_run_point(const std::string& option, const std::string& text) {
  if (text.empty()) return RunPoint{};
  std::uint64_t event = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), event);
  if (error == std::errc() && *rest == '\0') return RunPoint{.event = event};
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  const std::string_view unit = end;
  if (end != text.c_str() && number >= 0 && (unit == "s" || unit == "ms")) {
    return RunPoint{.time =
                        TrueTime{std::llround(std::min(number * (unit == "s" ? 1e9 : 1e6), 9e18))}};
  }
  return Error{
      Errc::kInvalid,
      option + " " + text + ": write the number of an event, or a time such as 12.05s or 350ms"};
}

void LineFilter::add_options(CLI::App& command) {
  command.add_option("--node", nodes_, "print the records and logs of these nodes: n1,c2,world")
      ->delimiter(',')
      ->allow_extra_args(false);
  command
      .add_option("--strace", straced_,
                  "with --server or --bin: print the system calls of these nodes: n1,c2")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_option("--from", from_text_,
                     "print records and logs from this event (81234) or time (1.5s)");
  command.add_option("--to", to_text_, "print records and logs up to this event or time");
  command.add_option("--grep", grep_, "print the records and logs that match, as with grep -E");
}

Status LineFilter::parse() {
  const Result<RunPoint> from = parse_run_point("--from", from_text_);
  if (!from) return from.error();
  const Result<RunPoint> to = parse_run_point("--to", to_text_);
  if (!to) return to.error();
  if (is_earlier(*to, *from)) {
    return Error{Errc::kInvalid, "--to " + to_text_ + " is before --from " + from_text_};
  }
  // POSIX, because std::regex overflows the stack on long lines.
  const auto pattern = harness::Pattern::compile(grep_);
  if (!pattern) {
    return Error{Errc::kInvalid, "--grep " + grep_ + ": " + pattern.error().detail +
                                     "; write a regular expression as for grep -E"};
  }
  from_ = *from;
  to_ = *to;
  matches_ = std::bind_front(&harness::Pattern::is_in, *pattern);
  return {};
}

bool LineFilter::includes(const RunPoint& point) const {
  return !is_earlier(point, from_) && !is_earlier(to_, point);
}

Result<std::vector<std::string>> LineFilter::choose_lines(const reports::Trace& trace, TrueTime end,
                                                          std::vector<ChosenLine> calls) const {
  if (!is_given()) return render_last_lines(trace, end);
  std::set<std::uint32_t> nodes;
  for (const std::string& name : nodes_) {
    const Result<std::uint32_t> node = find_traced_node(trace, name);
    if (!node) return node.error();
    nodes.insert(*node);
  }
  std::vector<std::string> lines;
  for (const std::string& note : trace.notes) lines.push_back("... " + note);
  auto call = calls.begin();
  const auto add_calls_up_to = [&](std::uint64_t event) {
    for (; call != calls.end() && call->event <= event; ++call)
      lines.push_back(std::move(call->text));
  };
  const bool has_all_nodes = nodes.empty() && straced_.empty();
  for (const reports::TraceLine& line : reports::list_trace_lines(trace)) {
    if (!includes({line.event, TrueTime{line.time_ns}})) continue;
    if (!has_all_nodes && !nodes.contains(line.node)) continue;
    add_calls_up_to(line.event);
    std::string text = reports::render_trace_line(trace, line);
    if (matches(text)) lines.push_back(std::move(text));
  }
  add_calls_up_to(UINT64_MAX);
  return lines;
}

}  // namespace plumbline::cli
