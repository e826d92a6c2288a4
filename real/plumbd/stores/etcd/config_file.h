#pragma once

#include <map>
#include <string>
#include <vector>

#include "nodes/base/result.h"

namespace plumbline::process {

struct ConfiguredWords {
  std::vector<std::string> words;
  std::vector<std::string> overridden;  // flags and variables that the file sets to another value
  std::map<std::string, std::string> origins = {};  // the file and the line of each flag
};

// Returns the words of `plumbd replica` with the settings of --config-file or ETCD_CONFIG_FILE as
// flags. Errors: kInvalid, with one line for the operator.
Result<ConfiguredWords> apply_config_file(const std::vector<std::string>& words);

}  // namespace plumbline::process
