#include "sim/trace/trace_texts.h"

#include <algorithm>
#include <vector>

#include "sim/trace/trace_json.h"

namespace plumbline::sim {
namespace {

bool is_inside_character(std::string_view text, std::size_t place) {
  return place < text.size() && (static_cast<unsigned char>(text[place]) & 0xc0) == 0x80;
}

// `head,tail,"middle"`: the text begins and ends with so many bytes of the previous one.
std::string difference_json(std::string_view previous, std::string_view text) {
  auto head = static_cast<std::size_t>(
      std::mismatch(text.begin(), text.end(), previous.begin(), previous.end()).first -
      text.begin());
  while (is_inside_character(text, head)) --head;
  text.remove_prefix(head);
  previous.remove_prefix(head);
  auto tail = static_cast<std::size_t>(
      std::mismatch(text.rbegin(), text.rend(), previous.rbegin(), previous.rend()).first -
      text.rbegin());
  while (is_inside_character(text, text.size() - tail)) --tail;
  text.remove_suffix(tail);
  return std::to_string(head) + "," + std::to_string(tail) + "," + as_json(text);
}

}  // namespace

void TraceTexts::add_lines(TextType type, NodeId node, TraceMoment at, std::string_view text) {
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    if (!line.empty()) add(type, node, at, line);
    text.remove_prefix(std::min(text.size(), line.size() + 1));
  }
}

void TraceTexts::add_if_changed(TextType type, NodeId node, TraceMoment at, std::string_view text) {
  std::string& last = last_[{type, node}];
  if (last == text) return;
  last = text;
  add(type, node, at, text);
}

void TraceTexts::add(TextType type, NodeId node, TraceMoment at, std::string_view line) {
  std::string text = escape_non_utf8(line.substr(0, kLineBytesMax));
  if (line.size() > kLineBytesMax) {
    text += " ... (" + std::to_string(line.size()) + " bytes in all)";
  }
  Lines& lines = lines_[type];
  lines.bytes += text.size() + kLineCost;
  lines.kept.push_back({added_++, type, node, at, std::move(text)});
  while (lines.bytes > kBytesMax) {
    lines.bytes -= lines.kept.front().text.size() + kLineCost;
    lines.kept.pop_front();
  }
}

std::string TraceTexts::json_members() const {
  std::vector<const Line*> all;
  for (const auto& [type, lines] : lines_) {
    for (const Line& line : lines.kept) all.push_back(&line);
  }
  std::sort(all.begin(), all.end(), [](auto* a, auto* b) { return a->number < b->number; });
  std::map<std::pair<TextType, NodeId>, std::string_view> previous;
  const auto as_row = [&](const Line* line) {
    const std::string_view text = line->text;
    return "[" + std::to_string(static_cast<int>(line->type)) + "," +
           std::to_string(line->node.value) + "," + std::to_string(line->at.records) + "," +
           std::to_string(line->at.time.ns) + "," + std::to_string(line->at.event) + "," +
           difference_json(std::exchange(previous[{line->type, line->node}], text), text) + "]";
  };
  return ",\"texts\":" + json_list(all, as_row) +
         ",\"texts_dropped\":" + std::to_string(added_ - all.size());
}

}  // namespace plumbline::sim
