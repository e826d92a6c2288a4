#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/bytes.h"

// Which tables to compact next, in steps of a limited size. These are decisions without I/O.
//
// A compaction removes its inputs only after it has written all outputs. RocksDB merges a table
// with all tables of the next level that it overlaps, so a small table of deletes can need the
// space of the whole database. A plan first cuts such a table at the borders of the tables below.
// Each piece is then merged in a step of its own.
//
// Invariant: a step reads at most `budget` bytes, or only one table and one table below it.
namespace plumbline::storage {

inline constexpr int kLastLevel = 6;
// Each compaction of new tables rewrites the next level. But each table that waits slows reads.
inline constexpr int kTablesPerCompaction = 6;

struct PlannedTable {
  std::string name;
  Bytes first;
  Bytes last;
  std::uint64_t bytes = 0;
  bool is_old = false;  // It has records from before the present rewrite began.
};

// Level 0 has the new tables, oldest first, and they may overlap. The tables of each other level
// are in the order of their keys. For a key, a lower number has the newer record.
using Levels = std::array<std::vector<PlannedTable>, kLastLevel + 1>;

// Appends a table to a level. If a snapshot keeps several records of a key, neighbours may share
// that key. RocksDB compacts either only with the other, so they count as one, with the first name.
void add_table(Levels& levels, int level, PlannedTable table);

struct CompactionStep {
  std::vector<std::string> inputs;
  std::uint64_t bytes = 0;  // of the inputs
  int level = kLastLevel;   // of the outputs
  std::vector<Bytes> cuts;  // A new output begins at each of these keys.
  // The step rewrites tables of the last level up to this key.
  std::optional<Bytes> rewritten_to;
};

struct CompactionLimits {
  std::uint64_t budget = 0;
  // The level that takes the new tables grows to this size. Each further one is ten times larger.
  std::uint64_t first_level_bytes = 0;
};

// Keeps the levels in proportion, and new tables few. None: there is nothing to do.
std::optional<CompactionStep> plan_upkeep(const Levels& levels, const CompactionLimits& limits);

// Moves the records of old tables to the last level, which drops what is erased or replaced. Then
// it rewrites the old tables of that level, from the key `from` on. None: no old table is left.
std::optional<CompactionStep> plan_rewrite(const Levels& levels, const CompactionLimits& limits,
                                           BytesView from);

}  // namespace plumbline::storage
