#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace plumbline::checker {

// Returns the number of bytes of the character at the front, or 0 if those bytes are not UTF-8.
// REQUIRES: `text` is not empty.
std::size_t utf8_length(std::string_view text);

inline bool begins_character(char c) { return (c & 0xc0) != 0x80; }
std::size_t count_characters(std::string_view text);

// Whether bytes are UTF-8 throughout, without overlong forms and halves of characters.
bool is_utf8(std::string_view text);

// Writes control characters like \x00. Keys are any bytes, and a zero would cut printed text short.
std::string with_controls_escaped(std::string_view bytes);

}  // namespace plumbline::checker
