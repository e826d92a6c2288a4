#pragma once

#include <string>

#include "checker/formats/byte_source.h"
#include "checker/history/hex.h"

namespace plumbline::checker {

inline bool is_digit(char c) { return c >= '0' && c <= '9'; }

// Appends the character after "\u", of which a second half must follow a first half.
void take_escaped_unicode(ByteSource& source, std::string& out);

// What follows a backslash within a string; EDN and JSON know the same escapes.
void take_escape(ByteSource& source, std::string& out);

// Takes a string from its opening quote on. Bytes below `least` must be escaped in it.
std::string take_string(ByteSource& source, int least);

}  // namespace plumbline::checker
