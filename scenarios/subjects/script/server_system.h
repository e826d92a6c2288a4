#pragma once

#include <string>

#include "scenarios/subjects/script/server_file.h"
#include "scenarios/system/system.h"

namespace plumbline::harness {

// Commands for a host, after those of the script. A setup that a fault has interrupted is repeated.
// What it has made survives a loss of power.
inline constexpr const char* kSetUp = R"(
if [ ! -d $DATA ] || [ ! -e $DATA.complete ]; then
  rm -rf $DATA.complete $DATA; mkdir $DATA; cd $DATA
  (setup)
  touch $DATA.complete; sync -f $DATA
fi)";
inline constexpr const char* kStart = "\ncd $DATA; start";

// The system that a file of `--server` describes. It runs only on hosts. Its clients write their
// logs to `folder`.
scenarios::System server_system(const ServerFile& file, const std::string& folder);

}  // namespace plumbline::harness
