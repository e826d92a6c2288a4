#pragma once

#include <charconv>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "checker/history/contrast.h"
#include "checker/history/operation.h"

namespace plumbline::checker {

// Times from this one on count from 1970: no test runs for 30 years.
inline constexpr std::int64_t kCalendarTimesFrom = 946'684'800'000'000'000;

// Prints times in seconds with as few digits as tell the given ones apart, but at least three.
class TimeText {
 public:
  explicit TimeText(std::span<const std::int64_t> times);
  TimeText(std::initializer_list<std::int64_t> times)
      : TimeText(std::span<const std::int64_t>(times.begin(), times.size())) {}

  // "12.044 s"; "14:03:07.250 UTC" for a time since 1970; "never" for kNever.
  std::string operator()(std::int64_t ns) const;
  // The same for the call or the return of `operation`, but "line 12" if its file has no times.
  std::string operator()(std::int64_t ns, const Operation& operation) const;

 private:
  int digits_ = 3;
};

// In these three, shortened values keep what tells them from those of `contrast`.
// put(x, 7)
std::string call_text(const Operation& operation, const Contrast& contrast = {});
// "7", "true, at revision 12", "unknown"
std::string answer_text(const Operation& operation, const Contrast& contrast = {});
// The results alone: "7". Empty if there are none, or if call_text() has them, as for the reads
// of a transaction.
std::string results_text(const Operation& operation, const Contrast& contrast = {});

std::string client_text(const Operation& operation);                 // put(x, 7) by c1
std::string count_text(std::uint64_t count, std::string_view noun);  // "1 process", "2 processes"

// The number that all of `text` spells, if it fits into the type.
template <typename Number>
std::optional<Number> whole_number(std::string_view text, int base = 10) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace plumbline::checker
