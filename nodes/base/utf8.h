#pragma once

#include <cstddef>
#include <cstdint>

#include "nodes/base/bytes.h"

namespace plumbline {

// How many bytes the character at the front takes. 0 if it is none in UTF-8.
// REQUIRES: bytes is not empty.
std::size_t character_bytes(BytesView bytes);

// The bytes of a code point. They are not valid UTF-8 if the number is no character.
Bytes encode_utf8(std::uint32_t code);

// Whether all bytes are Unicode characters in UTF-8, each in its only valid form.
bool is_utf8(BytesView bytes);

}  // namespace plumbline
