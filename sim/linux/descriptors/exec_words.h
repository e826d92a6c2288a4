#pragma once

#include <string>
#include <vector>

namespace plumbline::descriptors {

// Arguments or variables as exec and posix_spawn take them. REQUIRES: `words` outlives the result.
inline std::vector<char*> pointers_to(const std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (const std::string& word : words) pointers.push_back(const_cast<char*>(word.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

}  // namespace plumbline::descriptors
