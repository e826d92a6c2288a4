#pragma once

#include <string>
#include <string_view>

namespace plumbline::reports {

// SHA-256 in base64, as a content security policy names an inline script.
std::string sha256_base64(std::string_view content);
std::string base64(std::string_view bytes);

}  // namespace plumbline::reports
