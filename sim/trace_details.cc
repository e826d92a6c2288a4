#include "sim/trace_details.h"

#include "sim/trace_json.h"

namespace plumbline::sim {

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
  return ",\"events\":" + json_list(events, event_json) +
         ",\"reached\":" + json_list(reached, probe_json) + ",\"mishaps\":" + mishaps.json() +
         ",\"labels\":" + json_list(labels, label_json) +
         ",\"remarks\":" + json_list(remarks, remark_json) + texts.json_members();
}

}  // namespace plumbline::sim
