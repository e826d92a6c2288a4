#include "sim/linux/debug/symbols/go_table.h"

#include <algorithm>
#include <cstring>
#include <string>

namespace plumbline::symbols {
namespace {

constexpr std::uint32_t kMagicOfGo118 = 0xffff'fff0;
constexpr std::uint32_t kMagicOfGo120 = 0xffff'fff1;
constexpr std::uint64_t kTextInModuleData = 176;  // the offset of runtime.moduledata.text
constexpr std::size_t kGoNameMax = 1'000;

// Bytes beyond the end are zeros, so that a damaged table only gives a wrong name.
class GoTable {
 public:
  // The words of the header, and of the entry of a function.
  enum Header { kFunctions = 1, kText = 3, kNames, kUnits, kFiles, kValues, kIndex };
  enum Function { kEntry, kName, kFileValues = 5, kLineValues, kUnit = 8 };

  explicit GoTable(std::string_view bytes) : bytes_(bytes) {}

  template <class Number = std::uint32_t>
  Number at(std::uint64_t offset) const {
    Number number = 0;
    if (offset < bytes_.size() && bytes_.size() - offset >= sizeof number)
      std::memcpy(&number, bytes_.data() + offset, sizeof number);
    return number;
  }
  std::uint64_t header(Header word) const { return at<std::uint64_t>(std::uint64_t{8} * word); }
  std::uint64_t field(std::uint64_t function, Function word) const {
    return at(function + std::uint64_t{4} * word);
  }
  std::string text_at(std::uint64_t offset) const {
    const std::string_view rest = bytes_.substr(std::min(offset, bytes_.size()), kGoNameMax);
    return std::string(rest.substr(0, rest.find('\0')));
  }

  bool is_known() const { return at(0) == kMagicOfGo118 || at(0) == kMagicOfGo120; }
  std::uint64_t text_or(std::uint64_t other) const {
    return header(kText) != 0 ? header(kText) : other;
  }
  std::uint64_t function_count() const { return std::min(header(kFunctions), bytes_.size() / 8); }
  std::string name_of(std::uint64_t function) const {
    return text_at(header(kNames) + field(function, kName));
  }

  // The index has pairs of a function's start and its entry, and then the end of the last function.
  std::optional<std::uint64_t> find_function(std::uint64_t code) const {
    const std::uint64_t index = header(kIndex);
    std::uint64_t low = 0;
    std::uint64_t high = function_count();
    if (high == 0 || code < at(index) || code >= at(index + 8 * high)) return std::nullopt;
    while (low + 1 < high) {
      const std::uint64_t middle = (low + high) / 2;
      (at(index + 8 * middle) <= code ? low : high) = middle;
    }
    return index + at(index + 8 * low + 4);
  }

  // A list of values has pairs of a change in zigzag coding, and the bytes of code that it lasts.
  std::uint32_t value_of(std::uint64_t function, Function list, std::uint64_t code) const {
    std::uint64_t next = header(kValues) + field(function, list);
    std::uint32_t value = UINT32_MAX;
    for (std::uint64_t end = field(function, kEntry); end <= code && next < bytes_.size();) {
      const std::uint32_t change = take_varint(next);
      value += (change & 1) != 0 ? ~(change >> 1) : change >> 1;
      end += take_varint(next);
    }
    return value;
  }

 private:
  std::uint32_t take_varint(std::uint64_t& next) const {
    std::uint32_t number = 0;
    for (int shift = 0; shift < 32; shift += 7) {
      const std::uint32_t byte = at<std::uint8_t>(next++);
      number |= (byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    return number;
  }

  std::string_view bytes_;
};

}  // namespace

std::optional<frames::Frame> find_in_go_table(std::string_view table, std::uint64_t text,
                                              std::uint64_t address) {
  const GoTable go(table);
  if (!go.is_known()) return std::nullopt;
  const std::uint64_t code = address - go.text_or(text);
  const std::optional<std::uint64_t> function = go.find_function(code);
  if (!function) return std::nullopt;
  const std::uint64_t file =
      go.field(*function, GoTable::kUnit) + go.value_of(*function, GoTable::kFileValues, code);
  const std::string path =
      go.text_at(go.header(GoTable::kFiles) + go.at(go.header(GoTable::kUnits) + 4 * file));
  return frames::Frame{go.name_of(*function),
                       path.substr(path.rfind('/') + 1) + ":" +
                           std::to_string(go.value_of(*function, GoTable::kLineValues, code))};
}

std::vector<GoFunction> functions_in_go_table(std::string_view table, std::uint64_t text) {
  const GoTable go(table);
  const std::uint64_t index = go.header(GoTable::kIndex);
  std::vector<GoFunction> all;
  for (std::uint64_t i = 0; go.is_known() && i < go.function_count(); ++i) {
    const std::uint64_t row = index + 8 * i;
    if (go.at(row + 8) <= go.at(row)) continue;
    all.push_back({go.text_or(text) + go.at(row), go.at(row + 8) - go.at(row),
                   go.name_of(index + go.at(row + 4))});
  }
  return all;
}

std::optional<std::uint64_t> start_of_go_code(std::string_view module_data) {
  const auto address = GoTable(module_data).at<std::uint64_t>(kTextInModuleData);
  return address != 0 ? std::optional(address) : std::nullopt;
}

}  // namespace plumbline::symbols
