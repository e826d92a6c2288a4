#pragma once

#include <string>

#include "checker/history/history.h"
#include "scenarios/cli/exit_code.h"

namespace plumbline::cli {

// `check --export-edn`: writes the history that was read from `source` to the file `target`, or
// prints why it cannot. A refusal returns kUsage, and leaves that file as it was.
Exit export_edn(const checker::History& history, const std::string& source,
                const std::string& target);

}  // namespace plumbline::cli
