#pragma once

#include <string_view>

#include "nodes/trace/text_sink.h"
#include "nodes/world/world.h"

namespace plumbline {

// Logs text of a node or client. The simulator keeps it with the node and the simulated time, and
// a real process writes it to its log. It changes neither the run nor its trace hash.
inline void log_text(const World& world, std::string_view text) {
  if (auto* const sink = dynamic_cast<trace::TextSink*>(&world.trace)) sink->log(text);
}

}  // namespace plumbline
