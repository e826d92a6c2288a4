// The file has two copies of 512 bytes, at offsets 0 and 4096. The first is synced before the
// second is written, so the first readable one is the newest. Numbers are little-endian:
//
//   crc32c of the rest (4), version (1), stage (1), is_inherited (1), recent starts (1),
//   replica (4), starts (4), for each recent start: token (4) and synced (8); zeros;
//   gives_up (1), which releases up to 0.5.0 ignore

#include "nodes/replica/member_file.h"

#include <array>
#include <cstdint>

#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"
#include "nodes/world/open_or_create.h"

namespace plumbline::replica {
namespace {

using witness::Past;

constexpr std::uint8_t kPastVersion = 1;
constexpr std::size_t kPastBytes = 512;
constexpr std::size_t kPastHeadBytes = 16;
constexpr std::size_t kPastStartBytes = 12;
constexpr std::array<std::uint64_t, 2> kPastOffsets{0, 4096};
static_assert(kPastHeadBytes + Past::kStartsKept * kPastStartBytes < kPastBytes);

}  // namespace

Bytes encode_past(const Past& past) {
  Bytes bytes(4, '\0');
  append_number(bytes, kPastVersion);
  append_number(bytes, past.stage);
  append_number(bytes, past.is_inherited);
  append_number(bytes, static_cast<std::uint8_t>(past.recent.size()));
  append_number(bytes, past.replica.value);
  append_number(bytes, past.starts);
  for (const Past::Start& start : past.recent) {
    append_number(bytes, start.token);
    append_number(bytes, start.synced);
  }
  bytes.resize(kPastBytes - 1);
  append_number(bytes, past.gives_up);
  store(bytes.data(), crc32c(BytesView(bytes).substr(4)));
  return bytes;
}

std::optional<Past> decode_past(BytesView bytes) {
  if (bytes.size() != kPastBytes || number_at<std::uint32_t>(bytes, 0) != crc32c(bytes.substr(4)) ||
      number_at<std::uint8_t>(bytes, 4) != kPastVersion) {
    return std::nullopt;
  }
  Past past{.replica = number_at<ReplicaId>(bytes, 8),
            .stage = number_at<Past::Stage>(bytes, 5),
            .is_inherited = bytes[6] != 0,
            .starts = number_at<std::uint32_t>(bytes, 12),
            .gives_up = bytes.back() != 0};
  const std::size_t count = number_at<std::uint8_t>(bytes, 7);
  if (!past.replica || past.stage > Past::Stage::kReturning || count > Past::kStartsKept ||
      count > past.starts) {
    return std::nullopt;
  }
  for (std::size_t at = kPastHeadBytes; past.recent.size() < count; at += kPastStartBytes) {
    past.recent.push_back(
        {number_at<std::uint32_t>(bytes, at), number_at<std::uint64_t>(bytes, at + 4)});
  }
  return past;
}

Result<std::optional<Past>> read_member_file(Yield& yield, Disk& disk) {
  std::optional<Past> past;
  const auto file = disk.open(yield, kMemberFile, OpenMode::kRead);
  if (!file && file.error().code == Errc::kNotFound) return past;
  if (!file) return file.error();
  for (const std::uint64_t offset : kPastOffsets) {
    Bytes bytes(kPastBytes, '\0');
    if (const auto got = (*file)->read(yield, offset, bytes); !got) return got.error();
    past = decode_past(bytes);
    if (past) break;
  }
  return past;
}

Status write_member_file(Yield& yield, Disk& disk, const Past& past) {
  auto file = open_or_create(yield, disk, kMemberFile);
  if (!file) return file.error();
  // An earlier call may have been killed before its last sync.
  Status done = (*file)->allocate(yield, kPastOffsets.back() + kPastBytes);
  if (done) done = (*file)->sync(yield);
  const Bytes bytes = encode_past(past);
  for (const std::uint64_t offset : kPastOffsets) {
    if (done) done = (*file)->write(yield, offset, bytes);
    if (done) done = (*file)->sync(yield);
  }
  return done ? disk.sync_directory(yield, "") : done;
}

}  // namespace plumbline::replica
