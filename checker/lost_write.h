#pragma once

#include "checker/check.h"
#include "checker/subject.h"

namespace plumbline::checker {

// If an invalid history proves that an acknowledged write is lost, puts a report of that first
// (verdict/loss.h). The verdict never changes.
//
// A read misses a write if it was called after the write had returned, and no other operation can
// explain its answer. If a later read shows the write, the first read was only stale. Otherwise the
// write is lost, provided that one of these holds:
//  - the store has used its revision, or an earlier one, again;
//  - a list lacks it, and has an element that was appended later;
//  - nothing shows that the store has stale reads, and either the key is gone, or several reads
//    miss the write and no other replaces it up to the end of the history.
// So a single read of an older value is no proof. Nor is any read at a level without real time.
void name_lost_write(CheckResult& result, const History& history, const Subject& subject,
                     const CheckOptions& options);

}  // namespace plumbline::checker
