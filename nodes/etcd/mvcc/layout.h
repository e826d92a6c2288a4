#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/etcd/mvcc/request.h"

// The records of a store in its backend, as FORMAT.md describes them.
namespace plumbline::mvcc {

// The place of one change in the order of all changes. A transaction makes several in one revision.
struct Position {
  Revision revision;
  std::uint32_t sub = 0;

  constexpr explicit operator bool() const { return bool(revision); }  // false: there is none
  friend auto operator<=>(const Position&, const Position&) = default;
};

// What a put has stored. The value is a view of the record.
struct Version {
  Revision create_revision;
  std::int64_t version = 0;
  LeaseId lease;
  BytesView value;
};

// The present version of a key, without its value.
struct Head {
  Position position;
  Version version;
};

// What a record of a count says (key_counts.h).
struct Segment {
  Bytes first;  // empty for the keys before the first one that begins a segment
  std::uint64_t keys = 0;
};

// Records from `begin` up to but not including `end`.
struct Span {
  Bytes begin;
  Bytes end;
};

// Versions: one record for each change of a key, the newest of a key first.
inline constexpr BytesView kVersionRecords = "v";
inline constexpr std::size_t kPositionBytes = 12;
Bytes first_version_key(BytesView key);  // less than or equal to the keys of all its versions
Bytes version_key(BytesView key, Position at);
void append_position(Bytes& group, Position at);  // makes it the key of that version
Span versions_in(const KeyRange& keys);
// The parts of a version's key. What comes before the position is the same for all versions of a
// key, and has the key.
BytesView group_of(BytesView version_key);
// The same for the key of any record; empty when the record is no version.
BytesView group_in(BytesView record_key);
Position position_of(BytesView version_key);
Bytes key_of_group(BytesView group);

// The version's record; of a delete it is empty.
Bytes encode(const Version& version);
std::optional<Version> decode_version(BytesView record);

// Changes in their order.
struct Change {
  Position before;  // of the version that the change has replaced or deleted, if any
  bool deletes = false;
  BytesView key;
};
inline constexpr BytesView kChanges = "r";
Bytes change_key(Position at);
Position position_of_change(BytesView change_key);
Bytes encode(const Change& change);
Change decode_change(BytesView record);

// Leases: the record of each has its time to live in seconds.
inline constexpr BytesView kLeases = "l";
Bytes lease_key(LeaseId lease);
LeaseId lease_of(BytesView lease_key);
// The keys that are attached to a lease, in their order. The records are empty.
inline constexpr BytesView kAttachmentRecords = "a";
Bytes attachments_of(LeaseId lease);  // the beginning of them all
Bytes attachment_key(LeaseId lease, BytesView key);

// How many keys there are from this one up to the next with such a record.
Bytes count_key(BytesView key);
inline constexpr BytesView kCounts = "c";
inline constexpr BytesView kAfterCounts = "d";

inline constexpr BytesView kStateKey = "s";

}  // namespace plumbline::mvcc
