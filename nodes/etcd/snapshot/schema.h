#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "nodes/base/big_endian.h"
#include "nodes/base/time.h"
#include "nodes/etcd/mvcc/layout.h"

// What etcd keeps in its file of bbolt. See FORMAT.md.
namespace plumbline::etcd_file {

inline constexpr BytesView kAuth = "auth";
inline constexpr BytesView kRoles = "authRoles";
inline constexpr BytesView kUsers = "authUsers";
inline constexpr BytesView kKeys = "key";
inline constexpr BytesView kLeases = "lease";
inline constexpr BytesView kMeta = "meta";
// In their order. etcd's tools also need those that a restore leaves empty.
inline constexpr std::array<BytesView, 10> kBuckets = {
    "alarm", kAuth, kRoles, kUsers, "cluster", kKeys, kLeases, "members", "members_removed", kMeta};

// Keys of kAuth.
inline constexpr BytesView kAuthEnabled = "authEnabled";
inline constexpr BytesView kAuthRevision = "authRevision";
// Keys of kMeta.
inline constexpr BytesView kAppliedIndex = "consistent_index";
inline constexpr BytesView kFinishedCompaction = "finishedCompactRev";
inline constexpr BytesView kScheduledCompaction = "scheduledCompactRev";
inline constexpr BytesView kStorageVersion = "storageVersion";

// Of revisions and indexes. It leaves room to add two of them.
inline constexpr std::uint64_t kNumberMax = std::uint64_t{1} << 61;
inline constexpr std::size_t kPositionBytes = 17;
// Follows the position in the key of a delete.
inline constexpr BytesView kDeleteSuffix = "t";

inline Bytes encode_position(mvcc::Position at) {
  return big_endian(at.revision.value) + '_' + big_endian(at.sub);
}

inline std::optional<mvcc::Position> decode_position(BytesView bytes) {
  if (bytes.size() != kPositionBytes || bytes[8] != '_') return std::nullopt;
  const std::uint64_t revision = big_endian_at(bytes, 0);
  const std::uint64_t sub = big_endian_at(bytes, 9);
  if (revision > kNumberMax || sub >= UINT32_MAX) return std::nullopt;
  return mvcc::Position{Revision(revision), static_cast<std::uint32_t>(sub)};
}

// The note of a snapshot that plumbd has made. The last character is the version of this format.
inline constexpr BytesView kMark = "plumbline backup 1";

inline Bytes note_of(WallTime saved) {
  Bytes note(kMark);
  append_number(note, saved.ns);
  return note;
}

// Nothing for a snapshot of etcd. REQUIRES: the note is that of a bolt::Reader.
inline std::optional<WallTime> time_in(BytesView note) {
  if (!note.starts_with(kMark)) return std::nullopt;
  return WallTime{number_at<std::int64_t>(note, kMark.size())};
}

}  // namespace plumbline::etcd_file
