#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/bytes.h"

namespace plumbline::http1 {

// The parts between the slashes: "/a/b%2Fc" has "a" and "b%2Fc".
std::vector<std::string> split_path(BytesView path);
// "a=1&b=x+y" has "a" with "1" and "b" with "x y". Returns nothing for a malformed escape.
std::optional<std::vector<std::pair<std::string, std::string>>> parse_query(BytesView query);

}  // namespace plumbline::http1
