#include "nodes/base/result.h"

#include "nodes/base/advice.h"

namespace plumbline {

std::string Error::sentence() const {
  const std::string problem = detail.empty() ? name_of(code) : detail;
  return advice ? problem + "; " + sentence_of({*advice}) : problem;
}

std::string Error::message() const {
  return detail.empty() || by_system || advice ? sentence() : detail + ": " + name_of(code);
}

}  // namespace plumbline
