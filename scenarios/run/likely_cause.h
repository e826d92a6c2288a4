#pragma once

#include <algorithm>
#include <string>
#include <string_view>

// The sentence of a failure may name its likely cause, which the headline then repeats. That clause
// comes second, because the identity of a failure may depend on the first one.
namespace plumbline::scenarios {

inline constexpr std::string_view kLikelyCause = "; likely cause: ";

inline std::string with_likely_cause(std::string text, const std::string& cause) {
  return text.insert(std::min(text.find_first_of(";\n"), text.size()),
                     std::string(kLikelyCause) + cause);
}

// The clause with its separator, or nothing.
inline std::string likely_cause_in(const std::string& text) {
  const std::size_t start = text.find(kLikelyCause);
  return start == text.npos ? "" : text.substr(start, text.find_first_of(";\n", start + 1) - start);
}

}  // namespace plumbline::scenarios
