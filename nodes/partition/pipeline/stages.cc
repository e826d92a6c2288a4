#include "nodes/partition/pipeline/stages.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <optional>
#include <utility>

#include "nodes/base/nearest.h"
#include "nodes/base/parse_number.h"
#include "nodes/partition/pipeline/json_fields.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::pipeline {
namespace {

using placement::quote;

constexpr std::array<std::string_view, 5> kFixedStages{"timestamp", "log", "replicate", "apply",
                                                       "binlog"};
constexpr std::uint64_t kBinlogLength = 100'000;
constexpr std::size_t kStagesBytesMax = 1024;

Error refusal(std::string why) { return {Errc::kInvalid, std::move(why)}; }

std::pair<std::string_view, std::string_view> cut_at(std::string_view text, char separator) {
  const std::size_t at = text.find(separator);
  return {text.substr(0, at), at == text.npos ? std::string_view() : text.substr(at + 1)};
}

Result<Stage> make_filter(std::string_view argument) {
  if (argument.empty()) return refusal("write filter:PREFIX");
  return Stage([prefix = Bytes(argument)](Yield&, mkv::Operation& write) -> Status {
    if (write.kind() == mkv::Operation::REMOVE || !write.key().starts_with(prefix)) return {};
    return refusal("the partition's filter refuses keys that begin with " + quote(prefix));
  });
}

// A value in which the field cannot be found for certain must not pass a sanitizer.
Stage edit_field(std::string_view field, std::optional<std::string> text) {
  return
      [name = std::string(field), text = std::move(text)](Yield&, mkv::Operation& write) -> Status {
        if (write.kind() == mkv::Operation::REMOVE) return {};
        auto edited = write.kind() == mkv::Operation::PUT ? with_field(write.value(), name, text)
                                                          : std::nullopt;
        if (!edited)
          return refusal("the stages of the partition need a JSON object as the value of " +
                         quote(write.key()));
        write.set_value(std::move(*edited));
        return {};
      };
}

Result<Stage> make_enricher(std::string_view argument) {
  const auto [field, text] = cut_at(argument, '=');
  if (field.empty() || field == argument) return refusal("write enricher:FIELD=TEXT");
  return edit_field(field, std::string(text));
}

Result<Stage> make_sanitizer(std::string_view argument) {
  if (argument.empty()) return refusal("write sanitizer:FIELD");
  return edit_field(argument, std::nullopt);
}

Result<Stage> make_stage(std::string_view text, const StageKinds& kinds) {
  const auto [name, argument] = cut_at(text, ':');
  if (const auto kind = kinds.find(name); kind != kinds.end()) return kind->second(argument);
  std::vector<std::string> names(kFixedStages.begin(), kFixedStages.end());
  for (const auto& [known, make] : kinds) names.push_back(known);
  const std::string nearest = nearest_name(name, names);
  if (!nearest.empty()) return refusal("unknown stage; did you mean " + quote(nearest) + "?");
  std::string all;
  for (const std::string& known : names) all += (all.empty() ? "" : ", ") + known;
  return refusal("unknown stage; the stages are " + all);
}

Status check_fixed(std::string_view text, const mkv::Shape& shape) {
  const auto [name, argument] = cut_at(text, ':');
  const placement::Guarantee& policy = placement::guarantee_of(shape.policy());
  const bool is_binlog = name == "binlog";
  const bool needs_log = name == "log" || name == "replicate";
  if ((needs_log && !policy.replicated) || (is_binlog && !policy.survives_restart)) {
    return refusal(std::string("the policy ") + policy.name + " has no such stage");
  }
  if (is_binlog && binlog_length(shape) == 0)
    return refusal("write binlog, or binlog:N to keep N changes");
  return is_binlog || argument.empty() ? Status() : refusal("it takes no argument");
}

}  // namespace

StageKinds standard_stages() {
  return {{"filter", make_filter}, {"enricher", make_enricher}, {"sanitizer", make_sanitizer}};
}

Result<std::vector<Stage>> make_stages(const mkv::Shape& shape, const StageKinds& kinds) {
  std::vector<Stage> stages;
  const auto* next_fixed = kFixedStages.begin();
  std::size_t bytes = 0;
  for (const std::string& text : shape.stages()) {
    const auto wrong = [&](const std::string& why) {
      return refusal("stage " + quote(text) + ": " + why);
    };
    const auto too_late = [&] {
      return wrong("it must come before " + quote(*std::prev(next_fixed)));
    };
    bytes += text.size();
    if (bytes > kStagesBytesMax)
      return wrong("all stages together may have " + std::to_string(kStagesBytesMax) + " bytes");
    const auto* const fixed =
        std::find(kFixedStages.begin(), kFixedStages.end(), cut_at(text, ':').first);
    if (fixed == kFixedStages.end()) {
      Result<Stage> stage = make_stage(text, kinds);
      if (!stage) return wrong(stage.error().detail);
      if (next_fixed != kFixedStages.begin()) return too_late();
      stages.push_back(std::move(*stage));
      continue;
    }
    if (std::next(fixed) == next_fixed) return wrong("it is named twice");
    if (fixed < next_fixed) return too_late();
    if (const Status fits = check_fixed(text, shape); !fits) return wrong(fits.error().detail);
    next_fixed = std::next(fixed);
  }
  return stages;
}

std::uint64_t binlog_length(const mkv::Shape& shape) {
  for (const std::string& text : shape.stages()) {
    const auto [name, argument] = cut_at(text, ':');
    if (name == "binlog")
      return name == text ? kBinlogLength : parse_number<std::uint64_t>(argument).value_or(0);
  }
  return 0;
}

}  // namespace plumbline::pipeline
