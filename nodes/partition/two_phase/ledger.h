#pragma once

#include <cstdint>
#include <vector>

#include "network/partition/command.pb.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::two_phase {

// A ledger has the locks of a participant, and the decisions about transactions whose primary key
// is in its range.

// Whether a transaction that has voted may write one of these keys.
bool writes_in(const mkv::Transaction& prepared, placement::Range range);
// Whether the operation conflicts with a lock. Reads share their locks.
bool is_blocked(const mkv::Ledger& ledger, const mkv::Operation& operation);

// The vote: locks the keys and returns true, unless the transaction may have been declared aborted
// or too many are open. REQUIRES: none of its operations is blocked, or was prepared before.
bool prepare(mkv::Ledger& ledger, mkv::Transaction txn);
// Returns the decision, which is `txn.etag()` unless there was an earlier one: an etag for commit,
// zero for abort. REQUIRES: the ledger's range has the primary key; finish() follows at once.
std::uint64_t decide(mkv::Ledger& ledger, const mkv::Transaction& txn);
// Releases the locks. Returns the rows to write, which are none after an abort.
std::vector<mkv::Row> finish(mkv::Ledger& ledger, BytesView id, std::uint64_t decision);
// REQUIRES: all participants have finished.
void forget(mkv::Ledger& ledger, BytesView id);

// For a split: what belongs to the keys of a range.
mkv::Ledger part_of(const mkv::Ledger& ledger, placement::Range range);
void merge(mkv::Ledger& ledger, const mkv::Ledger& other);

}  // namespace plumbline::two_phase
