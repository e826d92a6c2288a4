#include "checker/initial_value.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/proofs.h"

namespace plumbline::checker {
namespace {

constexpr std::size_t kInitialValuesTriedMax = 3;

// What a witness has read, and `--params init=` can express.
std::vector<Value> scalars_shown_by(const History& history, const Report& finding) {
  std::vector<Value> values;
  const auto add = [&](const Value& value) {
    if (!value.is_nil() && !value.is_list() && std::ranges::count(values, value) == 0)
      values.push_back(value);
  };
  for (const std::uint64_t index : finding.witness) {
    const Operation& op = history.operations[index];
    if (const Value* shown = shown_value(op)) add(*shown);
    if (op.function != Function::kTxn) continue;
    for (const Value& step : op.results) {
      if (step.list()[0] == "r") add(step.list()[2]);
    }
  }
  values.resize(std::min(values.size(), kInitialValuesTriedMax));
  return values;
}

}  // namespace

std::optional<Value> find_likely_initial_value(const History& history, const CheckOptions& options,
                                               const CheckResult& result) {
  constexpr std::array<std::string_view, 5> kTopicsWithoutSource = {
      "garbage-read", "failed-effect", "future-read", "G1a", "out-of-bounds"};
  const Report* const finding = result.finding();
  if (finding == nullptr || finding->verdict != Verdict::kInvalid || options.params.initial ||
      std::ranges::count(kTopicsWithoutSource, finding->topic) == 0)
    return std::nullopt;
  for (Value& value : scalars_shown_by(history, *finding)) {
    CheckOptions with_value = options;
    with_value.params.initial = value;
    if (!check_params(history, with_value)) return std::nullopt;
    const CheckResult again = judge_without_proofs(history, with_value);
    // Other violations may remain, but none as early.
    const bool helps = std::ranges::none_of(again.reports, [&](const Report& report) {
      return report.verdict == Verdict::kInvalid && report.from <= finding->from;
    });
    if (helps) return std::move(value);
  }
  return std::nullopt;
}

}  // namespace plumbline::checker
