#pragma once

#include <vector>

#include "checker/formats/jepsen_entry.h"
#include "checker/history/history.h"

namespace plumbline::checker {

// Notes an entry of the nemesis that has a time. The format does not say which entry ends which
// fault, so this goes by the usual names: stop-X ends start-X, resume ends pause, start and restart
// end kill, and stop, heal and recover end all faults. Any other name begins a fault.
void note_nemesis(const JepsenEntry& entry, std::vector<RecordedFault>& faults);

}  // namespace plumbline::checker
