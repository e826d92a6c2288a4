#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "nodes/base/bytes.h"
#include "nodes/base/hex.h"
#include "nodes/base/result.h"

// Bytes as people and scripts read and write them.
namespace plumbline::ctl {

// White space is skipped. Nothing when there is another character, or half a byte.
std::optional<Bytes> from_hex(std::string_view text);
// An argument, with or without --hex. Errors: kInvalid, which names it as `what`.
Result<Bytes> decode(const std::string& text, bool hex, const char* what);

// For a terminal: control characters and bytes that are not UTF-8 become \xNN; line ends and tabs
// stay.
std::string printable(BytesView bytes);
// The same for a part of a line: line ends, tabs and backslashes are escaped too.
std::string as_column(BytesView bytes);

// As "1.5 MiB" or "20.0 GiB".
std::string size_text(std::uint64_t bytes);

// Adds `name` with the bytes as text, or `name`_hex when `hex` is set or they are not UTF-8.
void add_bytes(nlohmann::ordered_json& object, const std::string& name, BytesView bytes, bool hex);

}  // namespace plumbline::ctl
