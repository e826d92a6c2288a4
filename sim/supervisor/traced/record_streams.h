#pragma once

#include <string>
#include <string_view>

#include "sim/supervisor/traced/program.h"

// The path for records, to which SDKs and scripts write their assertions.
//
// The SDKs truncate it at each start, and so would erase each other's records. Each open for
// writing therefore gives a new file, which stays empty: the supervisor takes what is written.
namespace plumbline::programs::supervisor {

// Creates kSdkFolder with its files. REQUIRES: kHostsFolder is mounted.
void create_sdk_folder();

// Returns false unless the call opens that path for writing. `path` is absolute.
bool open_records(Thread& thread, const std::string& path, int flags);

// Sends a note for each record that these bytes complete.
void add_to_records(Program& program, const OpenFile& file, std::string_view bytes);

}  // namespace plumbline::programs::supervisor
