#pragma once

#include <string>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"

// Text as people save it.
namespace plumbline {

// Without spaces, tabs, line ends and no-break spaces at both ends.
BytesView trimmed(BytesView text);

// The text of a file in UTF-8 or UTF-16, as UTF-8 with LF for CR LF and CR, and without byte-order
// marks. Errors: kInvalid; the detail continues a sentence that begins with the name of the file.
Result<std::string> decode_typed_text(BytesView bytes);

// The lines of that text. The last one needs no end.
Result<std::vector<std::string>> split_typed_lines(BytesView text);

// A line `NAME = VALUE  # comment` as `NAME=VALUE`. Empty if it has only a comment.
std::string setting_in(BytesView line);

}  // namespace plumbline
