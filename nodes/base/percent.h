#pragma once

#include <optional>

#include "nodes/base/bytes.h"

// Percent coding (RFC 3986), in which "%2F" stands for the byte 0x2f.
namespace plumbline {

// Encodes one part of a URL: only letters, digits and "-._~" stay as they are.
Bytes encode_percent(BytesView bytes);
// Encodes the bytes for which `is_plain` is false. REQUIRES: !is_plain('%').
Bytes encode_percent_except(BytesView bytes, bool (*is_plain)(char));

// Returns nothing if a '%' is not followed by two hexadecimal digits.
std::optional<Bytes> decode_percent(BytesView text);
// Keeps a '%' that is not followed by two hexadecimal digits.
Bytes decode_percent_leniently(BytesView text);

}  // namespace plumbline
