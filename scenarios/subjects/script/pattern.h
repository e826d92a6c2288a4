#pragma once

#include <regex.h>

#include <memory>
#include <string>

#include "nodes/base/result.h"

namespace plumbline::harness {

// A regular expression as for `grep -E`.
class Pattern {
 public:
  // Errors: kInvalid.
  static Result<Pattern> compile(const std::string& text);
  bool is_in(const std::string& line) const;

 private:
  std::shared_ptr<regex_t> compiled_;
};

}  // namespace plumbline::harness
