#pragma once

#include <string>

#include "nodes/base/bytes.h"

namespace plumbline {

// Writes \xNN for bytes that are not UTF-8, for control characters other than tab and line end, and
// for characters that reorder text.
std::string for_terminal(BytesView bytes);

}  // namespace plumbline
