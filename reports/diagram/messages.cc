#include "reports/diagram/messages.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "reports/text.h"

namespace plumbline::reports {
namespace {

struct LossKind {
  std::string_view name;
  std::string_view words;
  bool at_sender = false;
};

constexpr LossKind kLossKinds[] = {{"net.lost", "lost", true},
                                   {"net.blocked", "lost on a blocked link", true},
                                   {"net.nobody", "lost: the receiver is down", true},
                                   {"net.stale", "lost: the receiver went down", false}};

std::string_view mishap_word(TraceMishap::Type type) {
  if (type == TraceMishap::Type::kLost) return "lost";
  return type == TraceMishap::Type::kDelayed ? "delayed" : "repeated";
}

class MessageFinder {
 public:
  explicit MessageFinder(const RunFiles& run) : run_(run), trace_(run.trace) {
    for (const TraceArrival& arrival : trace_.arrivals) arrivals_[arrival.record] = &arrival;
    for (const TraceMishap& mishap : trace_.mishaps) mishaps_.emplace(mishap.record, &mishap);
  }

  std::vector<TracedMessage> find() const {
    std::vector<TracedMessage> messages;
    for (std::size_t i = 0; i < trace_.records.size(); ++i) {
      auto message = ending_with(trace_.first + i, trace_.records[i]);
      if (!message) continue;
      add_mishaps(trace_.first + i, message->arrow);
      messages.push_back(std::move(*message));
    }
    return messages;
  }

 private:
  const TraceRecord* record_numbered(std::uint64_t number) const {
    const std::uint64_t place = number - trace_.first;
    return place < trace_.records.size() ? &trace_.records[place] : nullptr;
  }

  const TraceEvent* event_numbered(std::uint64_t number) const {
    return number < trace_.events.size() ? &trace_.events[number] : nullptr;
  }

  void take_label(const TraceRecord& record, Diagram::Arrow& arrow) const {
    arrow.label = trace_.label_of(record);
    arrow.kind = arrow.label.substr(0, arrow.label.find('('));
  }

  // Writing to a connection leaves no record. Without the event that wrote, the time is that of
  // the last record before the write.
  TracePlace place_of_write(const TraceRecord& chunk, const TraceArrival& arrival,
                            const TraceRecord& before) const {
    const TraceEvent* received = event_numbered(chunk.event);
    const TraceEvent* wrote = received ? event_numbered(received->scheduled_by) : nullptr;
    if (wrote != nullptr) return {wrote->time_ns, wrote->event, arrival.sender};
    return {before.time_ns, before.event, arrival.sender};
  }

  std::optional<TracedMessage> ending_with(std::uint64_t number, const TraceRecord& record) const {
    const TracePlace here{record.time_ns, record.event, record.node};
    TracedMessage message{.sent = here, .ended = here, .receiver = record.node};
    const std::string name = trace_.name_of(record);
    for (const LossKind& loss : kLossKinds) {
      if (loss.name != name) continue;
      message.arrow.is_lost = true;
      message.arrow.mishap = loss.words;
      if (!loss.at_sender) break;
      message.receiver = static_cast<std::uint32_t>(record.numbers[0]);
      take_label(record, message.arrow);
      return message;
    }
    const auto found = arrivals_.find(number);
    if (found == arrivals_.end()) return std::nullopt;
    const TraceArrival& arrival = *found->second;
    const TraceRecord* before = record_numbered(arrival.sent_after - 1);
    if (before == nullptr || arrival.sent_after > number) return std::nullopt;
    if (name == "stream.chunk") {
      message.sent = place_of_write(record, arrival, *before);
      // The bar of an operation names the calls of a client.
      const bool has_client = is_name_of_client(trace_.node_name(record.node)) ||
                              is_name_of_client(trace_.node_name(arrival.sender));
      const std::string call = has_client ? "" : trace_.call_of(record);
      message.arrow.label = message.arrow.kind =
          call.empty() ? counted(record.numbers[2], "byte") : call;
    } else {
      message.sent = {before->time_ns, before->event, arrival.sender};
      take_label(*before, message.arrow);
    }
    return message;
  }

  void add_mishaps(std::uint64_t record, Diagram::Arrow& arrow) const {
    std::string words;
    for (auto [one, end] = mishaps_.equal_range(record); one != end; ++one) {
      const TraceMishap& mishap = *one->second;
      const bool lost = mishap.type == TraceMishap::Type::kLost;
      if (!words.empty()) words += ", ";
      words += lost && arrow.is_lost && !mishap.fault ? arrow.mishap : mishap_word(mishap.type);
      if (!lost && !mishap.fault) words += " by chance";
      if (!mishap.fault) continue;
      const std::string& id = arrow.faults.emplace_back(std::to_string(*mishap.fault));
      words += " by fault " + id;
      const auto fault = std::ranges::find(run_.faults, id, &FaultPeriod::id);
      if (fault != run_.faults.end()) words += " (" + fault->kind + ")";
    }
    if (!words.empty()) arrow.mishap = words;
  }

  const RunFiles& run_;
  const Trace& trace_;
  std::map<std::uint64_t, const TraceArrival*> arrivals_;
  std::multimap<std::uint64_t, const TraceMishap*> mishaps_;
};

}  // namespace

std::vector<TracedMessage> traced_messages(const RunFiles& run) {
  return MessageFinder(run).find();
}

}  // namespace plumbline::reports
