#include "sim/trace/trace_details.h"

#include <bit>

#include "sim/trace/trace_json.h"

namespace plumbline::sim {

void TraceDetails::note_taken(const Handover& handover) {
  const bool follows_another = !handovers.empty() && handovers.back().event == handover.event;
  const std::uint64_t current = follows_another ? handovers.back().queued_in : handover.event;
  if (handover.queued_in != current) handovers.push_back(handover);
}

void TraceDetails::begin_call(const void* handle, Call call) {
  for (auto one = calls.rbegin(); one != calls.rend() && one->event == call.event; ++one) {
    if (one->step != Call::Step::kSent || one->server != call.server || one->name == call.name)
      continue;
    call.name = one->name;
    break;
  }
  open_calls[std::bit_cast<std::uintptr_t>(handle)] = std::move(call);
}

void TraceDetails::end_call(const void* handle, std::uint64_t event, marks::Answer answer,
                            std::string_view detail) {
  constexpr std::size_t kDetailBytes = 200;
  auto open = open_calls.extract(std::bit_cast<std::uintptr_t>(handle));
  if (!open || answer == marks::Answer::kNone) return;
  Call& call = calls.emplace_back(std::move(open.mapped()));
  call.event = event;
  call.step = answer == marks::Answer::kFailed ? Call::Step::kFailed : Call::Step::kAnswered;
  if (call.step == Call::Step::kFailed) call.detail = detail.substr(0, kDetailBytes);
}

std::string TraceDetails::json_members() const {
  std::uint64_t number = 0;
  TrueTime time;
  const auto event_json = [&](const Event& event) {
    return std::to_string((event.time - std::exchange(time, event.time)).ns) + "," +
           std::to_string(number++ - event.scheduled_by) + "," + std::to_string(event.node.value);
  };
  const auto probe_json = [](const auto& one) {
    return std::to_string(one.first) + "," + std::to_string(one.second);
  };
  const auto label_json = [](const auto& one) {
    return "[" + as_json(one.first) + "," + as_json(one.second) + "]";
  };
  const auto remark_json = [](const auto& one) {
    return "[" + std::to_string(one.first) + "," + as_json(one.second) + "]";
  };
  const auto handover_json = [](const Handover& one) {
    return "[" + std::to_string(one.event) + "," + std::to_string(one.before) + "," +
           std::to_string(one.queued_in) + "]";
  };
  const auto call_json = [](const Call& one) {
    return "[" + std::to_string(one.event) + "," + std::to_string(one.node.value) + "," +
           std::to_string(one.server.value) + "," + std::to_string(static_cast<int>(one.step)) +
           "," + as_json(one.name) + "," + as_json(one.detail) + "]";
  };
  return ",\"events\":" + json_list(events, event_json) +
         ",\"reached\":" + json_list(reached, probe_json) + ",\"mishaps\":" + mishaps.json() +
         ",\"labels\":" + json_list(labels, label_json) +
         ",\"remarks\":" + json_list(remarks, remark_json) +
         ",\"handovers\":" + json_list(handovers, handover_json) +
         ",\"calls\":" + json_list(calls, call_json) + texts.json_members();
}

}  // namespace plumbline::sim
