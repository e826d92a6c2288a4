#include "scenarios/subjects/common/test_results/place.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <vector>

namespace plumbline::test_results {
namespace {

constexpr std::size_t kPlacesMax = 100;
constexpr std::size_t kLineDigitsMax = 9;

struct Place {
  std::string_view file;
  std::string_view line;

  std::string_view stem() const { return file.substr(0, file.rfind('.')); }
  std::string text() const { return std::string(file) + ":" + std::string(line); }
};

bool is_of_file_name(unsigned char c) {
  return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.' || c > 127;
}

// An address such as 127.0.0.1:80 has none.
bool has_extension(std::string_view word) {
  const std::size_t dot = word.rfind('.');
  return dot != word.npos && dot > 0 && dot + 1 < word.size() &&
         std::isalpha(static_cast<unsigned char>(word[dot + 1])) != 0;
}

// Empty unless `rest`, which follows the name of a file, begins with the number of a line.
std::string_view line_at(std::string_view rest) {
  for (const std::string_view mark : {":", " line ", ", line ", "\", line "}) {
    if (!rest.starts_with(mark)) continue;
    rest = rest.substr(mark.size(), kLineDigitsMax);
    return rest.substr(0, rest.find_first_not_of("0123456789"));
  }
  return {};
}

std::vector<Place> places_in(std::string_view text) {
  std::vector<Place> places;
  while (!text.empty() && places.size() < kPlacesMax) {
    const std::string_view word(text.begin(), std::ranges::find_if_not(text, is_of_file_name));
    text.remove_prefix(std::max<std::size_t>(word.size(), 1));
    if (has_extension(word) && !line_at(text).empty()) places.push_back({word, line_at(text)});
  }
  return places;
}

}  // namespace

std::string place_in(std::string_view text, std::string_view hint) {
  const std::vector<Place> places = places_in(text);
  for (const Place& place : places) {
    if (hint.find(place.stem()) != hint.npos) return place.text();
  }
  if (const std::vector<Place> hinted = places_in(hint); !hinted.empty())
    return hinted.front().text();
  return places.empty() ? "" : places.front().text();
}

}  // namespace plumbline::test_results
