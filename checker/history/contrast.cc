#include "checker/history/contrast.h"

#include <algorithm>
#include <set>
#include <string_view>

namespace plumbline::checker {
namespace {

constexpr std::size_t kContrastedOperationsMax = 32;
// As in to_text(): what is shown whole, and the ends of a longer list.
constexpr std::size_t kWholeItemsMax = 8;
constexpr std::size_t kWholeBytesMax = 48;
constexpr std::size_t kEndItems = 3;
constexpr std::size_t kKeptItemsMax = 2 * kEndItems + 8;
constexpr std::size_t kBytesBeforeDifference = 12;

template <typename Range>
std::size_t common_length(const Range& a, const Range& b) {
  return static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

}  // namespace

Contrast::Contrast(const History& history, std::span<const std::uint64_t> witness) {
  for (const std::uint64_t index :
       witness.first(std::min(witness.size(), kContrastedOperationsMax))) {
    if (index < history.operations.size()) add(history.operations[index]);
  }
}

void Contrast::add(const Operation& operation) {
  for (const Values* part : {&operation.arguments, &operation.results}) {
    for (const Value& value : *part) {
      const bool is_step =
          operation.function == Function::kTxn && value.is_list() && value.list().size() == 3;
      values_.push_back(is_step ? &value.list()[2] : &value);
    }
  }
}

std::string Contrast::text(const Value& value) const {
  if (value.is_list() && value.list().size() > kWholeItemsMax) return list_text(value.list());
  if (value.is_string() && value.text().size() > kWholeBytesMax) return string_text(value);
  return to_text(value);
}

std::string Contrast::list_text(const Value::List& list) const {
  std::set<std::size_t> kept;
  const auto keep = [&](std::size_t i) {
    if (i < list.size() && kept.size() < kKeptItemsMax) kept.insert(i);
  };
  for (std::size_t i = 0; i < kEndItems; ++i) kept.insert({i, list.size() - 1 - i});
  for (const Value* other : values_) {
    if (!other->is_list() || other->list() == list) continue;
    // The element before the difference shows where a missing one belongs.
    const std::size_t common = common_length(list, other->list());
    if (common > 0) keep(common - 1);
    keep(common);
  }
  for (std::size_t i = 0; i < list.size(); ++i) {
    if (std::ranges::any_of(values_, [&](const Value* other) { return *other == list[i]; }))
      keep(i);
  }
  std::string out = "[";
  std::size_t next = 0;
  for (const std::size_t i : kept) {
    if (i > 0) out += ", ";
    if (i == next + 1) out += to_text(list[next]) + ", ";
    if (i > next + 1) out += "... " + std::to_string(i - next) + " more ..., ";
    out += to_text(list[i]);
    next = i + 1;
  }
  return out + "]";
}

std::string Contrast::string_text(const Value& value) const {
  const std::string_view text = value.text();
  for (const Value* other : values_) {
    if (!other->is_string() || *other == value) continue;
    const std::size_t common = common_length(text, other->text());
    if (common < kWholeBytesMax) continue;
    const std::size_t from = common - kBytesBeforeDifference;
    const std::string_view part = text.substr(from, 3 * kBytesBeforeDifference);
    return to_text(text.substr(0, kBytesBeforeDifference)) + "..." + to_text(part) +
           (from + part.size() < text.size() ? "... (" : " (") + std::to_string(text.size()) +
           " bytes)";
  }
  return to_text(value);
}

}  // namespace plumbline::checker
