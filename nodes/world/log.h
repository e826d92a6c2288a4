#pragma once

#include <string_view>

#include "nodes/trace/text_sink.h"
#include "nodes/world/notice.h"
#include "nodes/world/world.h"

namespace plumbline {

// Logs text of a node or client. The simulator keeps it with the node and the simulated time, and
// a real process writes it to its log. It changes neither the run nor its trace hash.
inline void log_text(const World& world, std::string_view text) {
  if (auto* const sink = dynamic_cast<trace::TextSink*>(&world.trace)) sink->log(text);
}

// Logs each notice. The world outlives the result.
inline TakeNotice log_notices(const World& world) {
  return [&world](const Notice& notice) {
    log_text(world, (notice.level == Notice::Level::kWarning ? "warning: " : "") + notice.text);
  };
}

}  // namespace plumbline
