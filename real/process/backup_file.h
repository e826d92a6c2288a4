#pragma once

#include <memory>
#include <string>

#include "nodes/machine/machine.h"

namespace plumbline::process {

// The file of --restore. `source` is what makes such a file. Errors: kInvalid, with one line for
// the operator.
Result<std::shared_ptr<machine::Snapshot>> open_backup(const std::string& path, const char* source);

}  // namespace plumbline::process
