#include "checker/history/text.h"

#include <algorithm>
#include <array>
#include <vector>

#include "checker/history/store_text.h"

namespace plumbline::checker {
namespace {

constexpr std::array<std::int64_t, 10> kPowers = {1,      10,      100,      1000,      10000,
                                                  100000, 1000000, 10000000, 100000000, 1000000000};
constexpr int kDigitsMin = 3;
constexpr int kDigitsMax = 9;

bool tells_apart(const std::vector<std::int64_t>& sorted, int digits) {
  const std::int64_t unit = kPowers[kDigitsMax - digits];
  for (std::size_t i = 1; i < sorted.size(); ++i) {
    if (sorted[i] / unit == sorted[i - 1] / unit) return false;
  }
  return true;
}

std::string joined(const Values& values, const Contrast& contrast) {
  std::string out;
  for (const Value& value : values) {
    if (!out.empty()) out += ", ";
    out += contrast.text(value);
  }
  return out;
}

}  // namespace

TimeText::TimeText(std::span<const std::int64_t> times) {
  std::vector<std::int64_t> sorted(times.begin(), times.end());
  std::sort(sorted.begin(), sorted.end());
  sorted.erase(std::unique(sorted.begin(), sorted.end()), sorted.end());
  digits_ = kDigitsMin;
  while (digits_ < kDigitsMax && !tells_apart(sorted, digits_)) digits_ += 3;
}

std::string TimeText::operator()(std::int64_t ns) const {
  if (ns == kNever) return "never";
  const std::string fraction =
      std::to_string(kPowers[kDigitsMax] + ns % kPowers[kDigitsMax]).substr(1, digits_);
  const std::int64_t seconds = ns / kPowers[kDigitsMax];
  if (ns < kCalendarTimesFrom) return std::to_string(seconds) + "." + fraction + " s";
  const auto two_digits = [](std::int64_t n) { return std::to_string(100 + n).substr(1); };
  return two_digits(seconds / 3600 % 24) + ":" + two_digits(seconds / 60 % 60) + ":" +
         two_digits(seconds % 60) + "." + fraction + " UTC";
}

std::string TimeText::operator()(std::int64_t ns, const Operation& op) const {
  const std::uint64_t line = ns <= op.invoked_at ? op.call_line : op.return_line;
  if (line == 0 || ns == kNever) return (*this)(ns);
  if (line == Operation::kNoOwnLine) return "event " + std::to_string(ns);
  return "line " + std::to_string(line);
}

std::string call_text(const Operation& op, const Contrast& contrast) {
  if (auto text = store_call_text(op, contrast)) return *text;
  const char* separator = op.key.empty() || op.arguments.empty() ? "" : ", ";
  return std::string(op.name()) + "(" + op.key + separator + joined(op.arguments, contrast) + ")";
}

std::string client_text(const Operation& op) {
  return call_text(op) + " by c" + std::to_string(op.process);
}

std::string results_text(const Operation& op, const Contrast& contrast) {
  if (op.outcome != Outcome::kOk) return "";
  if (auto text = store_results_text(op)) return *text;
  return joined(op.results, contrast);
}

std::string count_text(std::uint64_t count, std::string_view noun) {
  const char* plural = noun.ends_with('s') ? "es" : "s";
  return std::to_string(count) + " " + std::string(noun) + (count == 1 ? "" : plural);
}

std::string answer_text(const Operation& op, const Contrast& contrast) {
  std::string out = results_text(op, contrast);
  if (out.empty()) out = name_of(op.outcome);
  if (op.revision) out += ", at revision " + std::to_string(*op.revision);
  return out;
}

}  // namespace plumbline::checker
