#pragma once

#include <cstddef>
#include <cstdint>

#include "network/partition/command.pb.h"
#include "nodes/base/ids.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::partition {

// The keys and values of the state store (FORMAT.md).

inline constexpr std::uint32_t kRecordVersion = 1;
// Of a key that begins with a number.
inline constexpr std::size_t kPrefixBytes = 9;

// The keys of the store from `from` on and before `to`.
struct Span {
  Bytes from;
  Bytes to;
};

inline constexpr char kRecordSpace = 'p';
inline constexpr char kGarbageSpace = 'g';
inline constexpr char kLoadedSpace = 'l';
Span span_of_space(char space);
Bytes record_key(GroupId group);
// Of a snapshot that is stored under the numbers from this one on.
Bytes loaded_key(std::uint64_t number);

Bytes stored_key(std::uint64_t number, BytesView key);
// REQUIRES: the record's range has the key.
Bytes row_key(const mkv::Record& record, BytesView key);
Bytes change_key(std::uint64_t number, std::uint64_t position);
Span span_of(std::uint64_t number, placement::Range range = {});
Span span_of(const mkv::Extent& extent);

Bytes encode_row(const mkv::Row& row);
mkv::Row decode_row(BytesView key, BytesView stored, bool with_value = true);

// Appends what `from` has of the range.
void add_extents(mkv::Record& to, const mkv::Record& from, placement::Range range);
// All rows of the record's range are stored under this number.
void set_extent(mkv::Record& record, std::uint64_t number);
void add_merged_binlog(mkv::Record& record, std::uint32_t group, std::uint64_t number);

}  // namespace plumbline::partition
