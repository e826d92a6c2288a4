#include "reports/run/trace_lines.h"

#include <fmt/format.h>

#include "reports/text.h"

namespace plumbline::reports {

std::vector<TraceLine> list_trace_lines(const Trace& trace) {
  std::vector<TraceLine> lines;
  std::map<std::uint32_t, std::uint32_t> incarnations;
  auto text = trace.texts.begin();
  const auto add_texts_before = [&](std::uint64_t record) {
    for (; text != trace.texts.end() && text->before <= record; ++text) {
      if (text->type == TraceText::Type::kState) continue;
      lines.push_back(
          {text->time_ns, text->event, text->node, incarnations[text->node], nullptr, &*text});
    }
  };
  std::uint64_t number = trace.first;
  for (const TraceRecord& record : trace.records) {
    add_texts_before(number++);
    incarnations[record.node] = record.incarnation;
    lines.push_back({record.time_ns, record.event, record.node, record.incarnation, &record});
  }
  add_texts_before(UINT64_MAX);
  return lines;
}

const char* text_type_name(TraceText::Type type) {
  constexpr std::array kNames = {"log", "stderr", "status", "state"};
  return kNames.at(static_cast<std::size_t>(type));
}

std::string render_trace_line(const Trace& trace, const TraceLine& line) {
  const bool is_record = line.record != nullptr;
  return plain(
      fmt::format("{} {} {} {}", seconds_number(line.time_ns, 9),
                  trace.who({.node = line.node, .incarnation = line.incarnation}),
                  is_record ? trace.name_of(*line.record) : text_type_name(line.text->type),
                  is_record ? trace.text_of(*line.record) : line.text->text));
}

}  // namespace plumbline::reports
