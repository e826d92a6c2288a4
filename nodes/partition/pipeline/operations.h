#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "network/partition/command.pb.h"
#include "nodes/partition/pipeline/functions.h"

namespace plumbline::pipeline {

// Of an encoded request of a client.
inline constexpr std::size_t kRequestBytesMax = 1 << 20;
// The memory for one operation on its way through a node, besides its key and value.
inline constexpr std::size_t kOperationBytes = 1024;

using Rows = std::map<Bytes, mkv::Row, std::less<>>;

// Why no partition could execute the operations, for a person.
std::optional<std::string> problem_of(const mkv::Command& command, const Functions& functions);
bool only_reads(const mkv::Command& command);
// The keys whose rows evaluate() needs, and whether it needs their values too.
std::map<BytesView, bool> keys_to_read(const mkv::Command& command);
bool has_expired(const mkv::Row& row, std::uint64_t timestamp);

struct Evaluation {
  mkv::Reply reply;              // with the results if its status is SUCCESS
  std::vector<mkv::Row> writes;  // sorted by key, without etags
};

// Empties long values that evaluate() does not need: they are only replaced, or it refuses the
// command in any case. What the command writes stays the same, for each timestamp. REQUIRES: rows
// that are added later have greater keys; no problem_of().
void drop_needless_values(const mkv::Command& command, Rows& rows, const Functions& functions);

// Executes the operations on those rows of keys_to_read() that exist. REQUIRES: no problem_of().
Evaluation evaluate(const mkv::Command& command, Rows rows, std::uint64_t timestamp,
                    const Functions& functions);

}  // namespace plumbline::pipeline
