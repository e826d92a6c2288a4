#include "reports/diagram/diagram.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "reports/diagram/heartbeats.h"
#include "reports/diagram/messages.h"
#include "reports/run/operation_text.h"
#include "reports/run/standstill.h"
#include "reports/run/trace_lines.h"

namespace plumbline::reports {
namespace {

class DiagramBuilder {
 public:
  explicit DiagramBuilder(const RunFiles& run) : run_(run), trace_(run.trace) {}

  Diagram build() && {
    lane_of(0);
    for (const auto& [node, name] : trace_.nodes) lane_of(node);
    std::vector<TracedMessage> messages = traced_messages(run_);
    add_events(messages);
    add_lines();
    add_probes();
    for (TracedMessage& message : messages) {
      message.arrow.sent = event_at(message.sent);
      message.arrow.ended = event_at(message.ended);
      message.arrow.to_lane = lane_of(message.receiver);
      diagram_.arrows.push_back(std::move(message.arrow));
    }
    for (const TracePlace& step : story_places()) diagram_.steps.push_back(event_at(step));
    for (const LogLine& role : run_.roles) {
      const std::size_t lane = lane_named(role.process);
      diagram_.lanes[lane].statuses.push_back({role.time_ns, role.text});
    }
    add_clients();
    add_faults();
    find_failure();
    if (!run_.stalls.empty()) diagram_.stalled_at_ns = find_last_progress(run_).at_ns;
    mark_heartbeats(diagram_, trace_);
    return std::move(diagram_);
  }

 private:
  struct Condition {
    std::string reported = "up";
    std::string stopped;  // "down" or "paused", which hide the reported status
  };

  std::size_t lane_named(const std::string& name) {
    const auto [lane, is_new] = lanes_.try_emplace(name, diagram_.lanes.size());
    if (is_new) diagram_.lanes.push_back({.name = name, .is_client = is_name_of_client(name)});
    return lane->second;
  }

  std::size_t lane_of(std::uint32_t node) {
    const std::string who = trace_.who({.node = node});
    return lane_named(who.substr(0, who.rfind('.')));
  }

  std::size_t event_at(const TracePlace& place) const {
    return static_cast<std::size_t>(std::lower_bound(places_.begin(), places_.end(), place) -
                                    places_.begin());
  }

  std::vector<TracePlace> story_places() const {
    std::vector<TracePlace> places;
    if (!run_.why) return places;
    for (const Why::Step& step : run_.why->story) {
      if (!step.is_routine) places.push_back({step.at_ns, step.event, step.node});
    }
    return places;
  }

  std::vector<std::pair<TracePlace, const TraceCall*>> failed_calls() const {
    std::vector<std::pair<TracePlace, const TraceCall*>> failed;
    for (const TraceCall& call : trace_.calls) {
      if (call.step == TraceCall::Step::kFailed && call.event < trace_.events.size())
        failed.push_back({{trace_.events[call.event].time_ns, call.event, call.node}, &call});
    }
    return failed;
  }

  void add_events(const std::vector<TracedMessage>& messages) {
    places_ = story_places();
    for (const auto& one : trace_.records) {
      if (!is_checksum(trace_, one)) places_.push_back({one.time_ns, one.event, one.node});
    }
    for (const auto& one : trace_.texts) places_.push_back({one.time_ns, one.event, one.node});
    for (const auto& [place, call] : failed_calls()) places_.push_back(place);
    for (const TracedMessage& message : messages) places_.push_back(message.sent);
    std::sort(places_.begin(), places_.end());
    places_.erase(std::unique(places_.begin(), places_.end()), places_.end());
    for (const TracePlace& place : places_) {
      diagram_.events.push_back(
          {.at_ns = place.at_ns, .number = place.event, .lane = lane_of(place.node)});
    }
  }

  void add_lines() {
    auto text = trace_.texts.begin();
    std::uint64_t number = trace_.first;
    for (const TraceRecord& record : trace_.records) {
      for (; text != trace_.texts.end() && text->before <= number; ++text) add_text(*text);
      if (!is_checksum(trace_, record)) add_record(record);
      ++number;
    }
    for (; text != trace_.texts.end(); ++text) add_text(*text);
    for (const auto& [place, call] : failed_calls())
      diagram_.events[event_at(place)].lines.push_back({"call", trace_.text_of_failure(*call)});
  }

  // An event that has only reached probes is not drawn.
  void add_probes() {
    for (const TraceEvent& event : trace_.events) {
      const TracePlace place{event.time_ns, event.event, event.node};
      if (event.probes.empty() || !std::ranges::binary_search(places_, place)) continue;
      for (const std::string& probe : event.probes)
        diagram_.events[event_at(place)].lines.push_back({"probe", probe});
    }
  }

  void add_record(const TraceRecord& record) {
    Diagram::Event& event = diagram_.events[event_at({record.time_ns, record.event, record.node})];
    const std::string kind = trace_.name_of(record);
    event.lines.push_back({kind, trace_.text_of(record)});
    std::string& stopped = conditions_[event.lane].stopped;
    if (kind == "node.kill" || kind == "node.power_loss" || kind == "node.stopped") {
      stopped = "down";
    } else if (kind == "node.pause" && stopped.empty()) {
      stopped = "paused";
    } else if (kind == "node.start" || (kind == "node.resume" && stopped != "down")) {
      stopped.clear();
    } else {
      return;
    }
    update_status(event);
  }

  void add_text(const TraceText& text) {
    Diagram::Event& event = diagram_.events[event_at({text.time_ns, text.event, text.node})];
    switch (text.type) {
      case TraceText::Type::kLog: event.lines.push_back({"log", text.text}); break;
      case TraceText::Type::kStderr: event.lines.push_back({"stderr", text.text}); break;
      case TraceText::Type::kState: event.state = text.text; break;
      case TraceText::Type::kStatus:
        conditions_[event.lane].reported = text.text.empty() ? "up" : text.text;
        update_status(event);
    }
  }

  void update_status(const Diagram::Event& event) {
    const Condition& condition = conditions_[event.lane];
    const std::string& text = condition.stopped.empty() ? condition.reported : condition.stopped;
    std::vector<Diagram::Status>& statuses = diagram_.lanes[event.lane].statuses;
    if (!statuses.empty() && statuses.back().from_ns == event.at_ns) statuses.pop_back();
    if (statuses.empty() || statuses.back().text != text) statuses.push_back({event.at_ns, text});
  }

  void add_clients() {
    std::set<std::int64_t> processes;
    for (const checker::Operation& op : run_.history.operations) processes.insert(op.process);
    for (const std::int64_t process : processes) {
      const std::size_t lane = lane_named(client_name(process));
      diagram_.lanes[lane].is_client = true;
    }
    for (const checker::Operation& op : run_.history.operations) {
      diagram_.lane_of_operation.push_back(lane_named(client_name(op.process)));
    }
  }

  // verdict.json has whole milliseconds, in which many messages can pass. Records are exact.
  void add_faults() {
    constexpr std::int64_t kRounding = 1'000'000;
    const auto refine = [](std::int64_t& rounded, std::int64_t exact) {
      if (rounded / kRounding == exact / kRounding) rounded = exact;
    };
    diagram_.faults = run_.faults;
    const std::int64_t end = run_.end_ns();
    for (FaultPeriod& fault : diagram_.faults) refine(fault.end_ns, end);
    for (const TraceRecord& record : trace_.records) {
      if (record.node != 0) continue;
      const std::string kind = trace_.name_of(record);
      if (kind != "fault.started" && kind != "fault.ended") continue;
      for (FaultPeriod& fault : diagram_.faults) {
        if (fault.id != std::to_string(record.numbers[0])) continue;
        refine(kind == "fault.started" ? fault.start_ns : fault.end_ns, record.time_ns);
      }
    }
  }

  void find_failure() {
    diagram_.failed_at_ns = run_.violation_window().to_ns;
    const checker::Report* finding = run_.finding();
    if (finding != nullptr && !finding->witness.empty() && finding->property == run_.property) {
      return;
    }
    // Event 0 also stands for a verdict that no event caused.
    if (run_.at_event == 0U && run_.at_ns > 0) return;
    for (std::size_t i = 0; i < diagram_.events.size(); ++i) {
      if (diagram_.events[i].number != run_.at_event) continue;
      diagram_.failed_in = i;
      diagram_.failed_at_ns = std::max(diagram_.events[i].at_ns, run_.at_ns.value_or(0));
    }
  }

  const RunFiles& run_;
  const Trace& trace_;
  Diagram diagram_;
  std::vector<TracePlace> places_;  // of diagram_.events
  std::map<std::string, std::size_t> lanes_;
  std::map<std::size_t, Condition> conditions_;
};

}  // namespace

Diagram diagram_of(const RunFiles& run) { return DiagramBuilder(run).build(); }

}  // namespace plumbline::reports
