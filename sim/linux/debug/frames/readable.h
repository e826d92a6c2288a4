#pragma once

#include "sim/linux/debug/frames/frames.h"

namespace plumbline::frames {

// Decodes the names of Rust, and knows more of the libraries' functions. Fingerprints use the
// frames as they were, so that they stay comparable with those in a ledger.
Frame for_reader(Frame frame);

}  // namespace plumbline::frames
