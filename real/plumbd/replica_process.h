#pragma once

#include <string>

#include "real/plumbd/exit_code.h"
#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

// One replica as this process, until a signal ends it. Says "ready: ..." on standard output once it
// has recovered and listens; a node that halts ends the process at once, with the reason as the
// last line of standard error.
Exit run_replica(ReplicaSettings settings);
// The same, unless the flags were refused; then it prints the reason after the program's name.
Exit run_or_refuse(const Result<ReplicaSettings>& settings, const char* program = "plumbd");

// Ends the process at once, with this line: nothing of it may go on once its node could not.
[[noreturn]] void leave(Exit exit, const std::string& line);

}  // namespace plumbline::process
