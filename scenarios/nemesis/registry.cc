#include "scenarios/nemesis/registry.h"

#include <algorithm>
#include <array>

#include "nodes/base/assert.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::scenarios {
namespace {

std::string describe(const FaultShape& shape) {
  std::string text = std::string("  ") + shape.name + "\n    " + shape.sentence +
                     "\n    applies to " + name_of(shape.targets);
  switch (shape.lasts) {
    case Lasts::kInstant: text += "; has no duration"; break;
    case Lasts::kSpan: text += "; has a duration"; break;
    case Lasts::kEither: text += "; with or without a duration"; break;
  }
  if (shape.amount_low != shape.amount_high) {
    text += "; amount: " + std::string(shape.amount) + " (" + std::to_string(shape.amount_low) +
            " to " + std::to_string(shape.amount_high) + ")";
  }
  return text + (is_simulated(shape.kind) ? "" : "; only for the processes of a server") + "\n";
}

}  // namespace

const NemesisEntry& nemesis_of(FaultKind kind) {
  const std::array tables = {network_nemeses(), partition_nemeses(), process_nemeses(),
                             clock_nemeses(),   disk_nemeses(),      membership_nemeses(),
                             client_nemeses(),  mistake_nemeses(),   moment_nemeses()};
  for (const auto table : tables) {
    for (const NemesisEntry& entry : table) {
      if (entry.kind == kind) return entry;
    }
  }
  assert_failed("every kind has a nemesis", __FILE__, __LINE__, name_of(kind));
}

std::string describe_all() {
  std::string text;
  const FaultShape* before = nullptr;
  std::vector<FaultShape> shapes(fault_shapes().begin(), fault_shapes().end());
  std::ranges::stable_sort(shapes, {}, &FaultShape::family);
  for (const FaultShape& shape : shapes) {
    PLUMB_ASSERT(nemesis_of(shape.kind).start != nullptr);
    if (before == nullptr || before->family != shape.family) {
      text += std::string(text.empty() ? "" : "\n") + name_of(shape.family) + "\n";
    }
    text += describe(shape);
    before = &shape;
  }
  return text;
}

}  // namespace plumbline::scenarios
