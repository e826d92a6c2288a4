#pragma once

#include <functional>
#include <string>

#include "nodes/base/result.h"
#include "scenarios/campaign/campaign.h"

namespace plumbline::cli {

// "2/8". `origin` begins the line of an error. Errors: kInvalid.
Result<scenarios::Shard> parse_shard(const std::string& text, const std::string& origin);

struct FoundShard {
  scenarios::Shard shard;
  std::string variables;  // "CI_NODE_INDEX=2 CI_NODE_TOTAL=8"
};

// The shard that a scheduler or a CI server has given to this process. `variable` returns the value
// of an environment variable, or null. Errors: kInvalid when the variables are missing, incomplete
// or contradictory.
Result<FoundShard> find_shard(const std::function<const char*(const char*)>& variable);

}  // namespace plumbline::cli
