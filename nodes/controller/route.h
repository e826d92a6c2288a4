#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "nodes/controller/guard.h"

namespace plumbline::controller {

// Of a query, or a header.
struct Parameter {
  enum class Kind { kText, kNumber, kSwitch, kHeader };

  const char* name;
  const char* meaning;
  Kind kind = Kind::kText;
  std::uint64_t least = 0;  // of a number
  std::uint64_t most = std::numeric_limits<std::int64_t>::max();
  const char* on = "1";  // the one value of a switch
};

// A row of the table by which requests are checked and /openapi.json is written.
struct Route {
  std::string method;
  // May have {namespace}, and end with {key} or {name}, which take all the rest.
  std::string path;
  std::string summary;
  Needs needs = Needs::kAdmin;
  std::vector<Parameter> parameters;
  // Names of schemas in openapi.cc.
  std::string body;
  std::string answer;
  int status = 200;
  std::string content_type = "application/json";
};

// A document of OpenAPI 3.0.
Bytes to_openapi(const std::vector<Route>& routes);

}  // namespace plumbline::controller
