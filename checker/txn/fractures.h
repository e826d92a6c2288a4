#pragma once

#include <vector>

#include "checker/txn/versions.h"

namespace plumbline::checker::txn {

// Whether a read of the version `seen` surely saw an older one of its key than `made`.
bool misses(const Compiled& history, const Versions& versions, std::uint32_t seen,
            std::uint32_t made);

// Reports reads of one transaction that show one write of another and miss a second. Only what the
// steps show at once: longer chains are cycles, and found there.
void find_fractures(const Compiled& history, const Versions& versions, Findings& findings);

// A transaction that shows one write of another misses none. So where it read another version of a
// register, that version is newer than the other's write. `monotonic`: only if the transaction read
// it later.
std::vector<Versions::Order> orders_without_fractures(const Compiled& history,
                                                      const Versions& versions, bool monotonic);

}  // namespace plumbline::checker::txn
