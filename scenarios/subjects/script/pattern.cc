#include "scenarios/subjects/script/pattern.h"

#include <array>

namespace plumbline::harness {

Result<Pattern> Pattern::compile(const std::string& text) {
  auto compiled = std::make_unique<regex_t>();
  const int failed =
      ::regcomp(compiled.get(), text.c_str(), REG_EXTENDED | REG_NOSUB | REG_NEWLINE);
  if (failed != 0) {
    std::array<char, 200> reason{};
    ::regerror(failed, compiled.get(), reason.data(), reason.size());
    return Error{Errc::kInvalid, reason.data()};
  }
  Pattern pattern;
  pattern.compiled_.reset(compiled.release(), [](regex_t* used) {
    ::regfree(used);
    delete used;
  });
  return pattern;
}

// After a loss of power, a line of a log may begin with zeros.
bool Pattern::is_in(const std::string& line) const {
  regmatch_t whole{0, static_cast<regoff_t>(line.size())};
  return ::regexec(compiled_.get(), line.c_str(), 1, &whole, REG_STARTEND) == 0;
}

}  // namespace plumbline::harness
