#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace plumbline::inputs {

// All bytes of a file, also of one in /proc. Empty if it cannot be read.
std::string bytes_of_file(const std::filesystem::path& path);

// A file that a person has written, as decode_typed_text() returns it. Empty if it cannot be read
// or decoded, or has more than 1 MiB.
std::string text_of_small_file(const std::filesystem::path& path);

// Creates or overwrites a file, also one in /proc. False if that fails.
bool write_file(const std::filesystem::path& path, std::string_view bytes);

}  // namespace plumbline::inputs
