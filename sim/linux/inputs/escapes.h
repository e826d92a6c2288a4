#pragma once

#include <cstddef>
#include <string_view>

// Compares text with a value that a program may have escaped for JSON, C, HTML, a URL or the shell.
// Programs differ in which characters they escape, so each character may be plain or escaped.
namespace plumbline::inputs {

// The characters with which an escape begins.
inline constexpr std::string_view kEscapeOpeners = "\\%&+'";

// In bytes.
struct CommonStart {
  std::size_t of_text = 0;
  std::size_t of_value = 0;
};
CommonStart common_start(std::string_view text, std::string_view value);

// Whether the last letters and digits belong to an escape, as in \n, %20 or the code of a colour.
bool ends_with_escape(std::string_view text);

}  // namespace plumbline::inputs
