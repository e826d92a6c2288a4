#include "checker/formats/jepsen_partial.h"

#include <algorithm>
#include <set>
#include <utility>

namespace plumbline::checker {
namespace {

bool has_type(const JepsenEntry& entry, std::string_view name) {
  const Value& type = entry[EntryMember::kType];
  return type.is_string() && without_colon(type.text()) == name;
}

void forget_place(JepsenEntry& entry) {
  entry[EntryMember::kIndex] = Value();
  entry[EntryMember::kTime] = Value();
}

}  // namespace

bool is_invocation(const JepsenEntry& entry) {
  return has_type(entry, "invoke") && !entry.is_nemesis();
}

bool hides_its_request(const JepsenEntry& entry) {
  if (has_type(entry, "ok") || !entry[EntryMember::kValue].is_nil()) return false;
  const Value& function = entry[EntryMember::kFunction];
  const std::string_view name = function.is_string() ? without_colon(function.text()) : "txn";
  return name != "acquire" && name != "release" && name != "dequeue" && name != "drain" &&
         name != "delete" && name != "generate";
}

void order_completions(std::vector<JepsenEntry>& entries) {
  std::erase_if(entries, [](const JepsenEntry& entry) { return entry.is_nemesis(); });
  for (const EntryMember member : {EntryMember::kIndex, EntryMember::kTime}) {
    if (!std::ranges::all_of(entries, [&](auto& entry) { return entry[member].is_int(); }))
      continue;
    std::ranges::stable_sort(entries, {}, [&](auto& entry) { return entry[member].number(); });
    break;
  }
  std::ranges::for_each(entries, forget_place);
}

void add_cut_invocations(std::vector<JepsenEntry>& entries) {
  std::set<std::int64_t> met;
  std::vector<JepsenEntry> invocations;
  for (JepsenEntry& entry : std::exchange(entries, {})) {
    const Value& process = entry[EntryMember::kProcess];
    if (process.is_int() && met.insert(process.number()).second && !is_invocation(entry)) {
      if (hides_its_request(entry)) continue;
      invocations.push_back(entry);
      invocations.back()[EntryMember::kType] = ":invoke";
      invocations.back()[EntryMember::kIndex] = Value();
      invocations.back()[EntryMember::kTime] = 0;
    }
    entries.push_back(std::move(entry));
  }
  entries.insert(entries.begin(), invocations.begin(), invocations.end());
}

}  // namespace plumbline::checker
