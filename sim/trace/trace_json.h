#pragma once

#include <string>
#include <string_view>

// What the header line of trace.bin is written with.
namespace plumbline::sim {

// The text with \xNN for each byte that is not part of a character in UTF-8.
std::string escape_non_utf8(std::string_view text);

// A JSON string of any bytes.
std::string as_json(std::string_view text);

// A JSON array of what `each` returns for the items.
template <class Items, class Each>
std::string json_list(const Items& items, Each&& each) {
  std::string text = "[";
  for (const auto& item : items) {
    if (text.size() > 1) text.push_back(',');
    text.append(each(item));
  }
  return text + "]";
}

}  // namespace plumbline::sim
