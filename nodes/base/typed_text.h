#pragma once

#include <string>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"

// Text as people save it.
namespace plumbline {

// Without spaces, tabs, line ends and no-break spaces at both ends.
BytesView trimmed(BytesView text);

// Splits at LF, CR LF or CR, and removes byte-order marks. The last line needs no end. Errors:
// kInvalid for UTF-16; its detail continues a sentence that begins with the name of the file.
Result<std::vector<std::string>> split_typed_lines(BytesView text);

// A line `NAME = VALUE  # comment` as `NAME=VALUE`. Empty if it has only a comment.
std::string setting_in(BytesView line);

}  // namespace plumbline
