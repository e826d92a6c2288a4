#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "reports/diagram/diagram.h"

namespace plumbline::reports {

struct PackedDiagram {
  // The JSON that page/types.d.ts calls `Packed`, deflated and in base64.
  std::string text;
  // Set if the events and operations outside this part of the run are left out.
  std::optional<TimeWindow> part;
};

// To fit `bytes_max`, it leaves out what is far from the failure, but never a step of the story or
// an operation of the witness.
PackedDiagram pack_diagram(const Diagram& diagram, const RunFiles& run, std::size_t bytes_max);

}  // namespace plumbline::reports
