#include "reports/run/standstill.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "checker/history/text.h"
#include "reports/page.h"
#include "reports/run/operation_text.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::int64_t kStillNsMin = 1'000'000'000;
constexpr std::uint64_t kRepetitionsMin = 3;
constexpr std::size_t kRepetitionsListed = 14;
constexpr std::size_t kStallsListed = 6;
constexpr std::size_t kCellCharactersMax = 240;

// The last text of this type about the node, up to the verdict.
const TraceText* last_text(const RunFiles& run, const std::string& node, TraceText::Type type) {
  const std::int64_t end = run.violation_window().to_ns;
  for (auto text = run.trace.texts.rbegin(); text != run.trace.texts.rend(); ++text) {
    if (text->type == type && text->time_ns <= end && run.trace.node_name(text->node) == node)
      return &*text;
  }
  return nullptr;
}

LastProgress find_last_success(const RunFiles& run, const std::set<std::string>& clients) {
  std::optional<LastProgress> last;
  LastProgress first_call{0, "the history has no operation that shows a later time"};
  const std::int64_t end = run.violation_window().to_ns;
  for (const checker::Operation& op : run.history.operations) {
    if (!clients.empty() && !clients.contains(client_name(op.process))) continue;
    const auto call = [&] {
      return shortened(checker::call_text(op), 60) + " of " + client_name(op.process);
    };
    if (first_call.at_ns == 0)
      first_call = {
          op.invoked_at,
          call() + " was the first operation and had no success, so it may have ended earlier"};
    if (op.outcome != checker::Outcome::kOk || op.returned_at > end ||
        (last && op.returned_at < last->at_ns))
      continue;
    last = {op.returned_at, call() + " was the last success of " +
                                (clients.empty() ? "any client" : "those who wait")};
  }
  return last.value_or(first_call);
}

// Counts the deeds of store nodes by their words.
class RepetitionCounter {
 public:
  enum class Rank : std::uint8_t { kLog, kTrouble, kDecision, kProbe, kMessage };

  RepetitionCounter(const Trace& trace, std::int64_t from_ns) : trace_(trace), from_ns_(from_ns) {}

  // Whether a deed counts. The next ones that are added have this time.
  bool counts(std::uint32_t node, std::int64_t time_ns) {
    now_ns_ = time_ns;
    end_ns_ = std::max(end_ns_, time_ns);
    return node != 0 && time_ns > from_ns_ && !is_name_of_client(trace_.node_name(node));
  }

  void add(Rank rank, std::uint32_t node, std::string kind, const std::string& text) {
    Repetition& one = counted_[{rank, node, std::move(kind)}];
    if (one.times++ == 0) one = {trace_.node_name(node), text, "", 1};
    one.last = text;
    one.last_ns = now_ns_;
  }

  // Nodes that do the same share a row.
  std::vector<Repetition> finish() const {
    std::vector<Repetition> rows;
    for (const auto& [key, one] : counted_) {
      const bool has_ceased = one.last_ns < from_ns_ + (end_ns_ - from_ns_) / 2;
      if (one.times < kRepetitionsMin || has_ceased) continue;
      const auto same = std::ranges::find_if(rows, [&one = one](const Repetition& row) {
        return row.first == one.first && row.last == one.last;
      });
      if (same == rows.end()) {
        rows.push_back(one);
      } else {
        same->node += ", " + one.node;
        same->times += one.times;
      }
    }
    return rows;
  }

 private:
  const Trace& trace_;
  std::int64_t from_ns_;
  std::int64_t now_ns_ = 0;
  std::int64_t end_ns_ = 0;
  std::map<std::tuple<Rank, std::uint32_t, std::string>, Repetition> counted_;
};

using Rank = RepetitionCounter::Rank;

std::string without_digits(std::string text) {
  std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
  return text;
}

// An arrival repeats its sending, and the use of disks and connections follows from other deeds.
void count_records(const Trace& trace, RepetitionCounter& counter) {
  for (const TraceRecord& record : trace.records) {
    if (!counter.counts(record.node, record.time_ns)) continue;
    std::string kind = trace.name_of(record);
    const bool is_trouble = kind.find("refused") != std::string::npos ||
                            kind.find("failed") != std::string::npos || kind.starts_with("node.");
    const bool is_traffic = kind == "net.deliver" || kind.starts_with("stream.") ||
                            kind.starts_with("disk.") || kind.starts_with("log.");
    if (is_traffic && !is_trouble) continue;
    Rank rank = is_trouble ? Rank::kTrouble : Rank::kDecision;
    if (kind.starts_with("net.")) {
      rank = kind == "net.send" ? Rank::kMessage : Rank::kTrouble;
      kind += fmt::format(" {} {}", record.numbers[1], record.numbers[0]);
    }
    counter.add(rank, record.node, std::move(kind), trace.text_of(record));
  }
}

void count_calls(const Trace& trace, RepetitionCounter& counter) {
  std::tuple<std::uint64_t, std::uint32_t, std::uint32_t> named;  // of several, the first counts
  for (const TraceCall& call : trace.calls) {
    if (call.event >= trace.events.size() || call.step == TraceCall::Step::kAnswered ||
        !counter.counts(call.node, trace.events[call.event].time_ns))
      continue;
    if (call.step == TraceCall::Step::kFailed) {
      const std::string text = trace.text_of_failure(call);
      counter.add(Rank::kTrouble, call.node, without_digits(text), text);
    } else if (const auto here = std::tie(call.event, call.node, call.server); here != named) {
      named = here;
      const std::string text = "calls " + call.name + " at " + trace.node_name(call.server);
      counter.add(Rank::kMessage, call.node, text, text);
    }
  }
}

std::string short_cell(std::string_view text) {
  return markup(shortened(text, kCellCharactersMax));
}

// It tells a client that waits for a server from one that is stuck in itself.
std::string last_deed_of_client(const RunFiles& run, const Stall& stall) {
  if (stall.kind != "client-waits" || stall.node == 0) return "";
  const std::vector<TraceRecord>& records = run.trace.records;
  const auto last = std::find_if(records.rbegin(), records.rend(), [&](const TraceRecord& record) {
    if (record.node != stall.node) return false;
    const std::string kind = run.trace.name_of(record);
    return kind.starts_with("stream.") || kind.starts_with("net.");
  });
  if (last == records.rend()) return "";
  return "; its last traffic, at " + seconds_text(last->time_ns) + ": " + run.trace.text_of(*last);
}

std::string stall_list(const RunFiles& run) {
  std::string html = "<ul>\n";
  for (std::size_t i = 0; i < run.stalls.size(); ++i) {
    if (i == kStallsListed)
      html +=
          fmt::format("</ul>\n<details><summary>{} more</summary><ul>\n", run.stalls.size() - i);
    html +=
        "<li>" + markup(run.stalls[i].text + last_deed_of_client(run, run.stalls[i])) + "</li>\n";
  }
  return html + (run.stalls.size() > kStallsListed ? "</ul></details>\n" : "</ul>\n");
}

// Each line of RunFiles::nodes begins with a node and its incarnation: "n2.3 leader ...".
std::string node_table(const RunFiles& run) {
  Table table(
      "The nodes at the verdict",
      {{"node"}, {"starts", true}, {"state"}, {"unchanged since", true}, {"last log line"}});
  const std::string stuck = run.stalls.empty() ? "" : run.trace.node_name(run.stalls.front().node);
  for (const std::string_view line : lines_of(run.nodes)) {
    const std::string_view who = line.substr(0, line.find(' '));
    const std::string name(who.substr(0, who.find('.')));
    const TraceText* const state = last_text(run, name, TraceText::Type::kState);
    const TraceText* const log = last_text(run, name, TraceText::Type::kLog);
    table.row({"<span class=\"nowrap\">" + markup(name) + "</span>",
               markup(who.substr(std::min(who.size(), name.size() + 1))),
               markup(shortened(line.substr(who.size()), 4 * kCellCharactersMax)),
               state == nullptr ? "" : seconds_text(state->time_ns),
               log == nullptr ? "" : seconds_text(log->time_ns) + ": " + short_cell(log->text)},
              name == stuck ? "hit" : "");
  }
  return std::move(table).finish();
}

std::string repetition_table(const RunFiles& run) {
  const std::int64_t from_ns = find_quiet_start(run);
  const std::vector<Repetition> rows = find_repetitions(run.trace, from_ns);
  if (rows.empty()) return "<p>No node repeats anything after " + seconds_text(from_ns) + ".</p>\n";
  std::string html;
  for (std::size_t begin = 0; begin < rows.size() && begin <= kRepetitionsListed;
       begin += kRepetitionsListed) {
    Table table("What repeats after " + seconds_text(from_ns),
                {{"node"}, {"times", true}, {"the first time"}, {"the last time"}});
    const std::size_t end = std::min(rows.size(), begin == 0 ? kRepetitionsListed : 200);
    for (std::size_t i = begin; i < end; ++i) {
      table.row({"<span class=\"nowrap\">" + markup(rows[i].node) + "</span>",
                 with_commas(rows[i].times), short_cell(rows[i].first),
                 rows[i].last == rows[i].first ? "<span class=\"dim\">the same</span>"
                                               : short_cell(rows[i].last)});
    }
    html += begin == 0 ? std::move(table).finish()
                       : fmt::format("<details><summary>{} more</summary>\n{}</details>\n",
                                     end - begin, std::move(table).finish());
  }
  return html;
}

}  // namespace

LastProgress find_last_progress(const RunFiles& run) {
  const std::string node = run.trace.node_name(run.stalls.front().node);
  const TraceText* const state = last_text(run, node, TraceText::Type::kState);
  std::set<std::string> waiting;
  for (const Stall& stall : run.stalls) {
    if (stall.kind == "client-waits" && stall.node != 0)
      waiting.insert(run.trace.node_name(stall.node));
  }
  LastProgress success = find_last_success(run, waiting);
  if (success.at_ns == 0) success = find_last_success(run, {});
  if (state == nullptr || state->time_ns > run.violation_window().to_ns - kStillNsMin)
    return success;
  // Requests that pile up change a node's state too.
  const bool was_tried_since = std::ranges::any_of(run.history.operations, [&](const auto& op) {
    return op.invoked_at > success.at_ns && op.outcome != checker::Outcome::kOk;
  });
  if (was_tried_since && success.at_ns < state->time_ns) return success;
  return {state->time_ns, node + " changed its state for the last time"};
}

std::int64_t find_quiet_start(const RunFiles& run) {
  std::int64_t from_ns = find_last_progress(run).at_ns;
  const std::int64_t latest = run.violation_window().to_ns - kStillNsMin;
  std::vector<std::int64_t> ends = {find_last_success(run, {}).at_ns};
  for (const FaultPeriod& fault : run.faults) ends.push_back(fault.end_ns);
  for (const std::int64_t end : ends) {
    if (end <= latest) from_ns = std::max(from_ns, end);
  }
  return from_ns;
}

std::vector<Repetition> find_repetitions(const Trace& trace, std::int64_t from_ns) {
  RepetitionCounter counter(trace, from_ns);
  count_records(trace, counter);
  count_calls(trace, counter);
  for (const TraceText& text : trace.texts) {
    if (text.type < TraceText::Type::kStatus && counter.counts(text.node, text.time_ns))
      counter.add(Rank::kLog, text.node, without_digits(text.text), "logs \"" + text.text + "\"");
  }
  for (const TraceEvent& event : trace.events) {
    if (event.probes.empty() || !counter.counts(event.node, event.time_ns)) continue;
    for (const std::string& probe : event.probes)
      counter.add(Rank::kProbe, event.node, probe, "reaches the probe " + probe);
  }
  return counter.finish();
}

std::string standstill_section(const RunFiles& run) {
  if (run.nodes.empty()) return "";
  if (run.stalls.empty()) return section("stuck", "The nodes", node_table(run));
  const LastProgress last = find_last_progress(run);
  return section("stuck", "What is stuck",
                 stall_list(run) +
                     fmt::format("<p><b>Progress ended at {}:</b> {}.</p>\n",
                                 seconds_text(last.at_ns), markup(last.deed)) +
                     node_table(run) + "<p></p>\n" + repetition_table(run));
}

}  // namespace plumbline::reports
