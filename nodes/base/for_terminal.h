#pragma once

#include <string>

#include "nodes/base/bytes.h"

namespace plumbline {

// Writes \xNN for bytes that are not UTF-8, and for control characters other than tab and line end.
std::string for_terminal(BytesView bytes);

}  // namespace plumbline
