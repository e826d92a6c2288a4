#pragma once

#include "nodes/ring/options.h"
#include "nodes/ring/storage.h"
#include "nodes/service/backup/downloads.h"

namespace plumbline::ring {

class Node;

// A backup with every write that was acknowledged before this call. Errors: see Scanner.
Result<backup::Downloads::AddPage> begin_backup(Yield& yield, World& world, Node& node);

// Fills an open and empty storage with this node's share of `options.backup`. The founders then
// begin a new ring from these rows. Errors: kInvalid, with a line for the operator; those of the
// storage.
Status restore_rows(Yield& yield, Storage& storage, const Options& options);

// `plumbd init`: prepares an empty storage, which it opens, so that its first start begins a ring.
// That has the rows of `options.backup`, if any. Returns its identity, which is random, or
// `options.expected_ring` for a further member that restores its share. Errors: the same.
Result<std::uint64_t> create_ring(Yield& yield, World& world, Storage& storage,
                                  const Options& options);
// Follows the identity in kRestoredRow if create_ring() had no backup.
inline constexpr BytesView kWithoutBackup = " new";

// The number of the ring that a restore begins, from the value of kRestoredRow. It is equal on all
// nodes that have restored one file, and 0 without a restore. Errors: kInvalid.
Result<std::uint64_t> restored_ring_in(const std::optional<Bytes>& row,
                                       const TakeAdvice& advised = {});

}  // namespace plumbline::ring
