#pragma once

#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::supervisor {

// A program names its threads, and they wait for its files.
inline frames::Stacks masked_stacks(frames::Stacks stacks) {
  for (frames::Stack& stack : stacks) {
    stack.thread = inputs::masked_quotes(stack.thread);
    stack.state = inputs::masked_quotes(stack.state);
  }
  return stacks;
}

}  // namespace plumbline::supervisor
