#include "reports/story/moments.h"

#include <algorithm>
#include <map>
#include <utility>

#include "reports/run/operation_text.h"

namespace plumbline::reports {
namespace {

// The trace does not tell a worker from a timer, but a worker is quicker.
constexpr std::int64_t kWorkerNsMax = 4'000'000;
// A busy node calls its disk without a break, so its work has no natural end.
constexpr std::int64_t kWorkNsMax = 30'000'000;

class MomentBuilder {
 public:
  explicit MomentBuilder(const RunFiles& run) : run_(run), trace_(run.trace) {}

  std::vector<Moment> build() && {
    for (const TraceEvent& event : trace_.events) add_event(event);
    link_nodes();
    link_arrivals();
    link_work();
    link_calls();
    link_requests();
    return std::move(moments_);
  }

 private:
  // The node's moment in that event when the run had so many records. Without a record between an
  // act and the taking of an item, their order is unknown. The act then stays with a moment that
  // has done something.
  std::optional<std::size_t> find(std::uint64_t event, std::uint32_t node,
                                  std::uint64_t records = UINT64_MAX) const {
    std::optional<std::size_t> found;
    for (std::size_t i = firsts_[event]; i < moments_.size() && moments_[i].event == event; ++i) {
      if (moments_[i].node != node) continue;
      const std::uint64_t begins = moments_[i].taken_before.value_or(0);
      if (!found || begins < records || (begins == records && moments_[*found].records.empty()))
        found = i;
    }
    return found;
  }

  std::size_t find_or_add(const TraceEvent& event, std::uint32_t node,
                          std::uint64_t records = UINT64_MAX) {
    if (const auto found = find(event.event, node, records)) return *found;
    Moment moment{.event = event.event, .time_ns = event.time_ns, .node = node};
    const auto name = trace_.nodes.find(node);
    moment.is_client = name != trace_.nodes.end() && is_name_of_client(name->second);
    if (moments_.size() > firsts_.back()) {
      moment.cause = firsts_.back();
    } else if (event.scheduled_by < event.event) {
      moment.cause = find(event.scheduled_by, node).value_or(firsts_[event.scheduled_by]);
    }
    moments_.push_back(std::move(moment));
    return moments_.size() - 1;
  }

  // The history tells what belongs together at a client.
  void add_handovers(const TraceEvent& event) {
    const std::vector<TraceHandover>& all = trace_.handovers;
    for (; handovers_ < all.size() && all[handovers_].event <= event.event; ++handovers_) {
      const TraceHandover& one = all[handovers_];
      if (one.event != event.event || !moments_[firsts_.back()].is_server()) continue;
      const auto queued = find(one.queued_in, event.node, 0);
      if (!queued) continue;
      moments_.push_back({.event = event.event,
                          .time_ns = event.time_ns,
                          .node = event.node,
                          .cause = queued,
                          .taken_before = one.before});
    }
  }

  // The event's records begin with the first one that has no moment yet.
  bool has_record(const TraceEvent& event, std::string_view kind) const {
    const auto& records = trace_.records;
    for (auto i = of_record_.size(); i < records.size() && records[i].event <= event.event; ++i) {
      if (trace_.name_of(records[i]) == kind) return true;
    }
    return false;
  }

  void add_event(const TraceEvent& event) {
    // The simulator prepares a host before it starts. For each plain command it replaces the host,
    // and what the former one loses then is of no consequence.
    const bool ends_command = has_record(event, "command.ends");
    const bool replaces_host = ends_command || has_record(event, "command.begins");
    const auto is_preparation = [&](const TraceRecord& record) {
      if (!replaces_host && event.event != 0) return false;
      const std::string kind = trace_.name_of(record);
      return replaces_host ? record.node != 0 && kind != "node.start"
                           : kind == "disk.swapped" || kind == "clock.step";
    };
    firsts_.push_back(moments_.size());
    moments_[find_or_add(event, event.node)].probes.assign(event.probes.begin(),
                                                           event.probes.end());
    add_handovers(event);
    const auto& records = trace_.records;
    while (of_record_.size() < records.size() && records[of_record_.size()].event <= event.event) {
      const TraceRecord& record = records[of_record_.size()];
      const std::size_t moment = find_or_add(event, record.node, of_record_.size() + 1);
      of_record_.push_back(moment);
      if (!is_preparation(record)) moments_[moment].records.push_back(&record);
    }
    for (; texts_ < trace_.texts.size() && trace_.texts[texts_].event <= event.event; ++texts_) {
      const TraceText& text = trace_.texts[texts_];
      const bool is_line = text.type < TraceText::Type::kStatus;
      if (ends_command && !is_line) continue;
      Moment& moment = moments_[find_or_add(event, text.node, text.before + (is_line ? 0 : 1))];
      switch (text.type) {
        case TraceText::Type::kStatus: moment.new_status = text.text; break;
        case TraceText::Type::kState: moment.new_state = text.text; break;
        default: moment.logs.emplace_back(text.text);
      }
    }
    for (; calls_ < trace_.calls.size() && trace_.calls[calls_].event <= event.event; ++calls_) {
      const TraceCall& call = trace_.calls[calls_];
      if (call.step == TraceCall::Step::kFailed)
        moments_[find_or_add(event, call.node)].failed_calls.push_back(&call);
    }
  }

  void link_nodes() {
    std::map<std::uint32_t, std::size_t> last;
    for (std::size_t i = 0; i < moments_.size(); ++i) {
      Moment& moment = moments_[i];
      if (moment.node == 0) continue;
      const auto [place, is_first] = last.try_emplace(moment.node, i);
      if (is_first) continue;
      moment.previous = std::exchange(place->second, i);
      const Moment& before = moments_[*moment.previous];
      moment.status = before.new_status.empty() ? before.status : before.new_status;
      moment.state = before.new_state.empty() ? before.state : before.new_state;
    }
  }

  void link_arrivals() {
    for (const TraceArrival& arrival : trace_.arrivals) {
      if (arrival.record >= of_record_.size()) continue;
      Moment& moment = moments_[of_record_[arrival.record]];
      const TraceEvent& event = trace_.events[moment.event];
      const auto sending = find(event.scheduled_by, arrival.sender, arrival.sent_after);
      if (!sending || event.node != moment.node || event.scheduled_by == event.event) continue;
      moment.cause = sending;
      if (trace_.name_of(trace_.records[arrival.record]) != "stream.chunk") continue;
      moments_[*sending].written_to.push_back(moment.node);
      if (std::string call = trace_.call_of(trace_.records[arrival.record]); !call.empty())
        moments_[*sending].written_calls.emplace(moment.node, std::move(call));
    }
    for (const TraceMishap& mishap : trace_.mishaps) {
      if (mishap.record >= of_record_.size() || mishap.type == TraceMishap::Type::kLost) continue;
      moments_[of_record_[mishap.record]].late_arrival = &mishap;
    }
  }

  // What a node wrote at once may arrive in several chunks.
  bool continues_arrival(const Moment& moment) const {
    if (!moment.previous || !has_arrival(moment) || first_kind(moment) == "net.deliver")
      return false;
    const Moment& before = moments_[*moment.previous];
    return before.cause == moment.cause && first_kind(before) == "stream.chunk";
  }

  void link_work() {
    for (std::size_t i = 0; i < moments_.size(); ++i) {
      Moment& moment = moments_[i];
      moment.work = continues_arrival(moment) ? moments_[*moment.previous].work : i;
      if (!moment.cause || moment.node == 0 || has_arrival(moment)) continue;
      const Moment& cause = moments_[*moment.cause];
      if (moment.taken_before) moment.work = cause.work;
      if (cause.node != moment.node || moment.time_ns - moments_[cause.work].time_ns > kWorkNsMax)
        continue;
      if (first_kind(moment).starts_with("disk.") ||
          moment.time_ns - cause.time_ns <= kWorkerNsMax) {
        moment.work = cause.work;
      }
    }
  }

  // The history has only times. A watch or a cache has a process number that no client has, so any
  // client that ran at the time stands in. The last of several moments completes an answer.
  void link_calls() {
    std::multimap<std::int64_t, Moment*> by_time;
    for (Moment& moment : moments_) {
      if (moment.is_client) by_time.emplace(moment.time_ns, &moment);
    }
    const auto moment_at = [&](std::int64_t time, const std::string& client) {
      Moment* found = nullptr;
      for (auto [at, end] = by_time.equal_range(time); at != end; ++at) {
        const bool is_same = found != nullptr && found->node == at->second->node;
        if (found == nullptr || is_same || trace_.nodes.at(at->second->node) == client)
          found = at->second;
      }
      return found;
    };
    const auto& operations = run_.history.operations;
    for (std::size_t i = 0; i < operations.size(); ++i) {
      const checker::Operation& operation = operations[i];
      const std::string client = client_name(operation.process);
      if (Moment* call = moment_at(operation.invoked_at, client)) call->called.push_back(i);
      Moment* end = moment_at(operation.returned_at, client);
      if (end == nullptr) continue;
      end->ended.push_back(i);
      const Moment& arrival = moments_[end->work];
      if (!arrival.cause || !has_arrival(arrival)) continue;
      Moment& sending = moments_[*arrival.cause];
      if (sending.is_server() && sending.time_ns >= operation.invoked_at)
        sending.answered.push_back(i);
    }
  }

  // The trace has only bytes. What a client sends counts as the request of its latest operation.
  void link_requests() {
    std::map<std::uint32_t, std::map<std::size_t, std::size_t>> calls;  // by client and moment
    for (std::size_t i = 0; i < moments_.size(); ++i) {
      Moment& moment = moments_[i];
      if (!moment.called.empty()) calls[moment.node][i] = moment.called.back();
      if (!moment.is_server() || !moment.cause || !has_arrival(moment)) continue;
      const Moment& sending = moments_[*moment.cause];
      const auto& begun = calls[sending.node];
      const auto later = begun.upper_bound(*moment.cause);
      if (later == begun.begin()) continue;
      const std::size_t operation = std::prev(later)->second;
      if (run_.history.operations[operation].returned_at > sending.time_ns)
        moment.received = operation;
    }
  }

  std::string first_kind(const Moment& moment) const {
    return moment.records.empty() ? "" : trace_.name_of(*moment.records.front());
  }

  bool has_arrival(const Moment& moment) const { return is_arrival(first_kind(moment)); }

  const RunFiles& run_;
  const Trace& trace_;
  std::vector<Moment> moments_;
  std::vector<std::size_t> firsts_;     // the first moment of each event
  std::vector<std::size_t> of_record_;  // the moment of each record
  std::size_t texts_ = 0;               // the number of texts that have a moment
  std::size_t handovers_ = 0;           // likewise
  std::size_t calls_ = 0;
};

}  // namespace

bool is_arrival(std::string_view kind) {
  return kind == "net.deliver" || kind == "stream.chunk" || kind == "stream.finished";
}

std::vector<Moment> moments_of(const RunFiles& run) {
  if (run.trace.first != 0) return {};
  return MomentBuilder(run).build();
}

}  // namespace plumbline::reports
