#pragma once

#include <cstdint>
#include <string>

#include "checker/formats/byte_source.h"
#include "checker/history/hex.h"

namespace plumbline::checker {

inline bool is_digit(char c) { return c >= '0' && c <= '9'; }

void append_utf8(std::string& out, std::uint32_t code);

constexpr bool is_first_half(std::uint32_t code) { return code >= 0xd800 && code < 0xdc00; }
constexpr bool is_second_half(std::uint32_t code) { return code >= 0xdc00 && code < 0xe000; }

// The number that four hexadecimal digits stand for; a fault in `source` if they do not come.
std::uint32_t take_hex4(ByteSource& source);

// Appends the character after "\u", of which a second half must follow a first half.
void take_escaped_unicode(ByteSource& source, std::string& out);

// What follows a backslash within a string; EDN and JSON know the same escapes.
void take_escape(ByteSource& source, std::string& out);

}  // namespace plumbline::checker
