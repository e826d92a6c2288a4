#include "reports/run/trace_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "reports/json_fields.h"
#include "reports/run/operation_text.h"
#include "reports/run/trace_lines.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

// What a kind of record shows of a Raft core. `number` is the place of the counter in the record.
struct CoreChange {
  std::string_view kind;
  const char* role = nullptr;  // empty: the node has none from now on
  const char* counter = nullptr;
  std::size_t number = 0;
};

constexpr CoreChange kCoreChanges[] = {{"replica.recovered", "follower", "term", 0},
                                       {"raft.later_term", "follower", "term", 0},
                                       {"raft.follows", "follower", "term", 1},
                                       {"raft.stepped_down", "follower"},
                                       {"raft.pre_candidate", "pre-candidate"},
                                       {"raft.candidate", "candidate", "term", 0},
                                       {"raft.leader", "leader", "term", 0},
                                       {"raft.committed", nullptr, "commit index", 0},
                                       {"replica.applied", nullptr, "applied index", 0},
                                       {"node.kill", ""},
                                       {"node.power_loss", ""},
                                       {"node.stopped", ""}};

class PerfettoWriter {
 public:
  explicit PerfettoWriter(const RunFiles& run) : run_(run), end_ns_(run.end_ns()) {}

  std::string write() && {
    add_records();
    add_texts();
    for (const FaultPeriod& fault : run_.faults) {
      // Faults overlap without nesting, so each needs a track.
      add_slice(0, "fault " + fault.id, fault.kind + " " + fault.nodes, fault.start_ns,
                fault.end_ns);
    }
    add_operations();
    return "{\"displayTimeUnit\":\"ms\",\"traceEvents\":[" + events_ + "\n]}\n";
  }

 private:
  struct Role {
    std::string name;
    std::int64_t since_ns = 0;
  };

  static double microseconds(std::int64_t ns) { return static_cast<double>(ns) / 1'000; }

  void add(const Json& event) { events_ += (events_.empty() ? "\n" : ",\n") + dumped(event); }

  // An event on a track, which is made when it is first used. Viewers treat the process 0
  // specially.
  Json on_track(std::uint32_t node, const std::string& track, const char* phase, std::int64_t ns) {
    const std::uint64_t process = std::uint64_t{node} + 1;
    if (processes_.insert(node).second) {
      add({{"ph", "M"},
           {"name", "process_name"},
           {"pid", process},
           {"args", {{"name", plain(run_.trace.node_name(node))}}}});
    }
    const auto [known, is_new] = tracks_.try_emplace({node, track}, 100'000 + tracks_.size());
    if (is_new) {
      add({{"ph", "M"},
           {"name", "thread_name"},
           {"pid", process},
           {"tid", known->second},
           {"args", {{"name", track}}}});
    }
    return {{"ph", phase}, {"pid", process}, {"tid", known->second}, {"ts", microseconds(ns)}};
  }

  void add_slice(std::uint32_t node, const std::string& track, const std::string& name,
                 std::int64_t from_ns, std::int64_t to_ns, const std::string& text = "") {
    Json slice = on_track(node, track, "X", from_ns);
    slice["name"] = plain(name);
    slice["dur"] = microseconds(std::max(from_ns, std::min(to_ns, end_ns_)) - from_ns);
    if (!text.empty()) slice["args"] = {{"text", plain(text)}};
    add(slice);
  }

  // The module of a record: "raft" of "raft.leader".
  std::string track_of(const TraceRecord& record) const {
    const std::string name = run_.trace.name_of(record);
    return name.substr(0, name.find('.'));
  }

  void add_flow_end(const TraceRecord& record, const char* phase, std::size_t id) {
    Json end = on_track(record.node, track_of(record), phase, record.time_ns);
    end.update({{"name", "message"}, {"cat", "message"}, {"id", id}, {"bp", "e"}});
    add(end);
  }

  void set_role(std::uint32_t node, const std::string& name, std::int64_t ns) {
    Role& role = roles_[node];
    if (role.name == name) return;
    if (!role.name.empty()) add_slice(node, "role", role.name, role.since_ns, ns);
    role = {name, ns};
  }

  void add_records() {
    const Trace& trace = run_.trace;
    const std::map<std::size_t, std::size_t> senders = senders_of(trace);
    std::multimap<std::size_t, std::size_t> receivers;
    for (const auto& [arrival, sender] : senders) receivers.emplace(sender, arrival);
    for (std::size_t i = 0; i < trace.records.size(); ++i) {
      const TraceRecord& record = trace.records[i];
      const std::string kind = trace.name_of(record);
      add_slice(record.node, track_of(record), kind, record.time_ns, record.time_ns,
                trace.text_of(record));
      if (senders.contains(i)) add_flow_end(record, "f", i);
      for (auto [one, end] = receivers.equal_range(i); one != end; ++one) {
        add_flow_end(record, "s", one->second);
      }
      for (const CoreChange& change : kCoreChanges) {
        if (change.kind != kind) continue;
        if (change.role != nullptr) set_role(record.node, change.role, record.time_ns);
        if (change.counter == nullptr) continue;
        Json counter = on_track(record.node, "role", "C", record.time_ns);
        counter.update(
            {{"name", change.counter}, {"args", {{"value", record.numbers[change.number]}}}});
        add(counter);
      }
    }
    for (const auto& [node, role] : roles_) set_role(node, "", end_ns_);
  }

  // A status lasts until the next one of its node.
  void add_texts() {
    std::map<std::uint32_t, const TraceText*> statuses;
    const auto end_status = [this](const TraceText* status, std::int64_t ns) {
      if (status != nullptr) add_slice(status->node, "status", status->text, status->time_ns, ns);
    };
    for (const TraceText& text : run_.trace.texts) {
      if (text.type == TraceText::Type::kStatus) {
        end_status(std::exchange(statuses[text.node], &text), text.time_ns);
      } else if (text.type != TraceText::Type::kState) {
        add_slice(text.node, "text", text_type_name(text.type), text.time_ns, text.time_ns,
                  text.text);
      }
    }
    for (const auto& [node, status] : statuses) end_status(status, end_ns_);
  }

  // An operation without an answer lasts until its client calls the next one.
  void add_operations() {
    std::map<std::string, std::uint32_t> nodes;
    for (const auto& [node, name] : run_.trace.nodes) nodes[name] = node;
    std::map<std::int64_t, std::int64_t> next_call;
    const auto& all = run_.history.operations;
    for (auto operation = all.rbegin(); operation != all.rend(); ++operation) {
      std::int64_t& next = next_call.try_emplace(operation->process, end_ns_).first->second;
      const std::string client = client_name(operation->process);
      const auto node = nodes.find(client);
      add_slice(node == nodes.end() ? 0 : node->second, "operations of " + client,
                short_text(*operation), operation->invoked_at,
                std::min(operation->returned_at, next), full_text(*operation));
      next = operation->invoked_at;
    }
  }

  const RunFiles& run_;
  std::int64_t end_ns_;
  std::string events_;
  std::set<std::uint32_t> processes_;
  std::map<std::pair<std::uint32_t, std::string>, std::size_t> tracks_;
  std::map<std::uint32_t, Role> roles_;
};

}  // namespace

std::map<std::size_t, std::size_t> senders_of(const Trace& trace) {
  std::map<std::uint32_t, std::vector<std::size_t>> of_node;
  for (std::size_t i = 0; i < trace.records.size(); ++i)
    of_node[trace.records[i].node].push_back(i);
  std::map<std::size_t, std::size_t> senders;
  for (const TraceArrival& arrival : trace.arrivals) {
    if (arrival.record >= trace.records.size() || arrival.sent_after > arrival.record) continue;
    const std::vector<std::size_t>& own = of_node[arrival.sender];
    const auto later = std::lower_bound(own.begin(), own.end(), arrival.sent_after);
    if (later != own.begin()) senders[arrival.record] = *(later - 1);
  }
  return senders;
}

std::string perfetto_trace(const RunFiles& run) { return PerfettoWriter(run).write(); }

std::string shiviz_log(const Trace& trace) {
  using Clock = std::map<std::uint32_t, std::uint64_t>;
  const std::map<std::size_t, std::size_t> senders = senders_of(trace);
  std::map<std::size_t, Clock> sent;
  for (const auto& [arrival, sender] : senders) sent[sender];
  std::map<std::uint32_t, Clock> clocks;
  // The second line would separate several executions.
  std::string log = "(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)\n\n";
  std::size_t records = 0;
  for (const TraceLine& line : list_trace_lines(trace)) {
    const std::size_t i = line.record != nullptr ? records++ : SIZE_MAX;
    Clock& clock = clocks[line.node];
    if (const auto sender = senders.find(i); sender != senders.end()) {
      for (const auto& [node, count] : sent[sender->second])
        clock[node] = std::max(clock[node], count);
    }
    ++clock[line.node];
    if (const auto own = sent.find(i); own != sent.end()) own->second = clock;
    Json named = Json::object();
    for (const auto& [node, count] : clock) named[plain(trace.node_name(node))] = count;
    const std::string text = line.record != nullptr
                                 ? trace.text_of(*line.record)
                                 : text_type_name(line.text->type) + (": " + line.text->text);
    log += fmt::format("{} {}\n{} {}\n", plain(trace.node_name(line.node)), dumped(named),
                       seconds_number(line.time_ns, 6), plain(text));
  }
  return log;
}

}  // namespace plumbline::reports
