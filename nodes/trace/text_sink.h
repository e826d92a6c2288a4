#pragma once

#include <string_view>

#include "nodes/trace/trace.h"

namespace plumbline::trace {

// A sink that also takes the text that a node logs (nodes/world/log.h).
class TextSink : public Sink {
 public:
  virtual void log(std::string_view text) = 0;
};

}  // namespace plumbline::trace
