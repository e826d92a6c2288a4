#pragma once

#include <string>
#include <string_view>

namespace plumbline::checker {

// Whether bytes are UTF-8 throughout, without overlong forms and halves of characters.
bool is_utf8(std::string_view text);

// Writes control characters like \x00. Keys are any bytes, and a zero would cut printed text short.
std::string with_controls_escaped(std::string_view bytes);

}  // namespace plumbline::checker
