#include "nodes/etcd/mvcc/layout.h"

#include <algorithm>

#include "nodes/base/assert.h"
#include "nodes/base/big_endian.h"
#include "nodes/base/little_endian.h"

namespace plumbline::mvcc {
namespace {

constexpr char kVersions = kVersionRecords.front();
constexpr char kAfterVersions = 'w';
constexpr char kAttachments = kAttachmentRecords.front();
constexpr std::size_t kVersionHeadBytes = 24;
constexpr std::size_t kChangeHeadBytes = kPositionBytes + 1;

// Numbers in keys are big-endian, so that their bytes are ordered like the numbers.
void append_ordered(Bytes& into, std::uint64_t number) {
  append_number(into, __builtin_bswap64(number));
}
void append_ordered(Bytes& into, std::uint32_t number) {
  append_number(into, __builtin_bswap32(number));
}
Position ordered_position_at(BytesView bytes, std::size_t at) {
  return {Revision(big_endian_at(bytes, at)),
          __builtin_bswap32(number_at<std::uint32_t>(bytes, at + 8))};
}

}  // namespace

// A zero byte of the key becomes 00 FF, and 00 00 ends it: no key is then a prefix of another, and
// their order is that of the keys.
Bytes first_version_key(BytesView key) {
  const BytesView head = key.substr(0, key.find('\0'));
  const BytesView rest = key.substr(head.size());
  Bytes group(1, kVersions);
  group.reserve(head.size() + 2 * rest.size() + 3 + kPositionBytes);
  group.append(head).append(2 * rest.size(), '\xff');
  // Binary keys can be mostly zeros, so the rest is copied without a call for each.
  char* end = group.data() + 1 + head.size();
  for (const char byte : rest) {
    *end = byte;
    end += byte == '\0' ? 2 : 1;
  }
  group.resize(static_cast<std::size_t>(end - group.data()));
  group.append(2, '\0');
  return group;
}

Bytes version_key(BytesView key, Position at) {
  Bytes bytes = first_version_key(key);
  append_position(bytes, at);
  return bytes;
}

void append_position(Bytes& group, Position at) {
  append_ordered(group, ~at.revision.value);
  append_ordered(group, ~at.sub);
}

Span versions_in(const KeyRange& keys) {
  Span span{first_version_key(keys.key), {}};
  if (keys.endless()) {
    span.end = Bytes(1, kAfterVersions);
  } else if (keys.single()) {
    span.end = span.begin;
    span.end.back() = '\x01';
  } else {
    span.end = first_version_key(keys.end);
  }
  return span;
}

BytesView group_of(BytesView version_key) {
  PLUMB_ASSERT(version_key.size() > kPositionBytes);
  return version_key.substr(0, version_key.size() - kPositionBytes);
}

BytesView group_in(BytesView record_key) {
  const bool is_version = record_key.starts_with(kVersions) && record_key.size() > kPositionBytes;
  return is_version ? group_of(record_key) : BytesView();
}

Position position_of(BytesView version_key) {
  const Position inverted = ordered_position_at(version_key, group_of(version_key).size());
  return {Revision(~inverted.revision.value), ~inverted.sub};
}

Bytes key_of_group(BytesView group) {
  group.remove_prefix(1);
  group.remove_suffix(2);
  Bytes key(group);
  std::size_t size = std::min(group.find('\0'), group.size());
  for (std::size_t at = size; at < group.size(); at += group[at] == '\0' ? 2 : 1) {
    key[size++] = group[at];
  }
  key.resize(size);
  return key;
}

Bytes encode(const Version& version) {
  Bytes record;
  record.reserve(kVersionHeadBytes + version.value.size());
  append_number(record, version.create_revision.value);
  append_number(record, version.version);
  append_number(record, version.lease.value);
  return record.append(version.value);
}

std::optional<Version> decode_version(BytesView record) {
  if (record.empty()) return std::nullopt;
  PLUMB_ASSERT(record.size() >= kVersionHeadBytes);
  return Version{.create_revision = Revision(number_at<std::uint64_t>(record, 0)),
                 .version = number_at<std::int64_t>(record, 8),
                 .lease = LeaseId(number_at<std::int64_t>(record, 16)),
                 .value = record.substr(kVersionHeadBytes)};
}

Bytes change_key(Position at) {
  Bytes bytes(kChanges);
  append_ordered(bytes, at.revision.value);
  append_ordered(bytes, at.sub);
  return bytes;
}

Position position_of_change(BytesView change_key) {
  return ordered_position_at(change_key, kChanges.size());
}

Bytes encode(const Change& change) {
  Bytes record;
  record.reserve(kChangeHeadBytes + change.key.size());
  append_ordered(record, change.before.revision.value);
  append_ordered(record, change.before.sub);
  record.push_back(change.deletes ? 1 : 0);
  return record.append(change.key);
}

Change decode_change(BytesView record) {
  return {.before = ordered_position_at(record, 0),
          .deletes = record[kPositionBytes] != 0,
          .key = record.substr(kChangeHeadBytes)};
}

Bytes lease_key(LeaseId lease) {
  return Bytes(kLeases) + big_endian(static_cast<std::uint64_t>(lease.value));
}

LeaseId lease_of(BytesView lease_key) {
  return LeaseId(static_cast<std::int64_t>(big_endian_at(lease_key, kLeases.size())));
}

Bytes attachments_of(LeaseId lease) {
  return kAttachments + big_endian(static_cast<std::uint64_t>(lease.value));
}

Bytes attachment_key(LeaseId lease, BytesView key) { return attachments_of(lease).append(key); }

Bytes count_key(BytesView key) { return Bytes(kCounts).append(key); }

}  // namespace plumbline::mvcc
