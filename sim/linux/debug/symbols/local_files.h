#pragma once

#include <elfutils/libdwfl.h>

namespace plumbline::symbols {

// Finds modules and their debug files on this machine. The library's standard search would also ask
// the servers in $DEBUGINFOD_URLS.
extern const Dwfl_Callbacks kLocalFiles;

}  // namespace plumbline::symbols
