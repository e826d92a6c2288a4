#pragma once

#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::programs::supervisor {

// A program names its threads, and they wait for its files.
inline frames::Stacks masked_stacks(frames::Stacks stacks) {
  for (frames::Stack& stack : stacks) {
    stack.thread = real::masked_quotes(stack.thread);
    stack.state = real::masked_quotes(stack.state);
  }
  return stacks;
}

}  // namespace plumbline::programs::supervisor
