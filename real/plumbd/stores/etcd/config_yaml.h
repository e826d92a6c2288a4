#pragma once

#include <map>
#include <string>

#include "nodes/base/result.h"

namespace plumbline::process {

// Values by the first of EtcdSetting::flags().
using ConfigFlags = std::map<std::string, std::string>;

// The number of the line that sets each flag.
using ConfigLines = std::map<std::string, int>;

// Translates the text of etcd's --config-file to flags. Errors: kInvalid, with the line if known.
Result<ConfigFlags> parse_etcd_config(std::string text, ConfigLines& lines);

}  // namespace plumbline::process
