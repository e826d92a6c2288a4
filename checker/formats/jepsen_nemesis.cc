#include "checker/formats/jepsen_nemesis.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

namespace plumbline::checker {
namespace {

constexpr std::size_t kRecordedFaultsMax = 2'000;

// The kind of fault that `name` ends; "" for all kinds.
std::optional<std::string_view> kind_ended_by(std::string_view name,
                                              const std::vector<RecordedFault>& faults) {
  if (name.starts_with("stop-")) return name.substr(5);
  if (name == "stop" || name == "heal" || name == "recover") return "";
  if (name == "resume") return "pause";
  const bool kills = std::ranges::count(faults, std::string("kill"), &RecordedFault::kind) > 0;
  if (name == "restart" || (name == "start" && kills)) return "kill";
  return std::nullopt;
}

}  // namespace

void note_nemesis(const JepsenEntry& entry, std::vector<RecordedFault>& faults) {
  const Value& time = entry[EntryMember::kTime];
  const Value& function = entry[EntryMember::kFunction];
  if (!time.is_int() || time.number() < 0 || !function.is_string()) return;
  std::string_view name = without_colon(function.text());
  if (const auto ended = kind_ended_by(name, faults)) {
    for (RecordedFault& fault : faults) {
      if (fault.to != kNever || !(ended->empty() || fault.kind == *ended)) continue;
      fault.to = std::max(fault.from, time.number());
    }
    return;
  }
  if (name.starts_with("start-")) name.remove_prefix(6);
  if (name == "start") name = "nemesis";
  // The nemesis writes two entries for each action.
  const bool active = std::ranges::any_of(
      faults, [&](const RecordedFault& fault) { return fault.to == kNever && fault.kind == name; });
  if (!active && faults.size() < kRecordedFaultsMax)
    faults.push_back({std::string(name), time.number()});
}

}  // namespace plumbline::checker
