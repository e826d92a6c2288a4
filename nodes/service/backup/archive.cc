#include "nodes/service/backup/archive.h"

#include <algorithm>
#include <utility>

#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"
#include "nodes/base/marks.h"

namespace plumbline::backup {
namespace {

constexpr BytesView kMagic = "plumbline backup ";
constexpr BytesView kVersion = "1 ";
constexpr std::size_t kFirstLineBytesMax = 64;
constexpr std::size_t kHeadBytes = 8;  // of a block, and of a record
constexpr std::size_t kBlockBytes = 64 << 10;
constexpr std::size_t kBlockBytesMax = 8 << 20;

Bytes first_line_of(const std::string& store) {
  return Bytes(kMagic).append(kVersion).append(store).append("\n");
}

Error damaged() {
  return {Errc::kInvalid, "the backup is damaged or was edited; use another copy"};
}

Error refuse_beginning(BytesView beginning, const std::string& store) {
  if (const std::string other = store_of(beginning); !other.empty()) {
    return {Errc::kInvalid, "the backup is of a store of the kind " + other + ", not " + store +
                                "; restore it as that kind, and copy its keys with `plumbctl "
                                "export` and `plumbctl import`"};
  }
  if (!beginning.starts_with(kMagic)) {
    return {Errc::kInvalid, "the file is no backup of a store of the kind " + store +
                                "; make one with `plumbctl backup`"};
  }
  return beginning.substr(kMagic.size()).starts_with(kVersion) ? damaged() : unknown_records();
}

}  // namespace

Writer::Writer(const std::string& store, Send send)
    : send_(std::move(send)), first_line_(first_line_of(store)), checksum_(crc32c(first_line_)) {}

bool Writer::add(BytesView key, BytesView value) {
  append_number(records_, static_cast<std::uint32_t>(key.size()));
  append_number(records_, static_cast<std::uint32_t>(value.size()));
  records_.append(key).append(value);
  return records_.size() < marks::limit("backup.short_block", kBlockBytes, 1) || send_block();
}

bool Writer::finish() { return (records_.empty() || send_block()) && send_block(); }

bool Writer::send_block() {
  checksum_ = crc32c(records_, checksum_);
  Bytes block = std::exchange(first_line_, {});
  append_number(block, static_cast<std::uint32_t>(records_.size()));
  append_number(block, checksum_);
  block += records_;
  records_.clear();
  return send_(block);
}

Parser::Parser(std::string store, TakeRecord take)
    : store_(std::move(store)), take_(std::move(take)) {}

Status Parser::feed(BytesView bytes) {
  unread_ += bytes;
  if (Status begun = read_first_line(); !begun || !checksum_) return begun;
  BytesView rest = unread_;
  while (!has_ended_ && rest.size() >= kHeadBytes) {
    const std::size_t length = number_at<std::uint32_t>(rest, 0);
    if (length > kBlockBytesMax) return damaged();
    if (rest.size() < kHeadBytes + length) break;
    Status taken = read_block(rest.substr(kHeadBytes, length), number_at<std::uint32_t>(rest, 4));
    if (!taken) return taken;
    rest.remove_prefix(kHeadBytes + length);
  }
  unread_.erase(0, unread_.size() - rest.size());
  return has_ended_ && !unread_.empty() ? damaged() : Status();
}

Status Parser::read_first_line() {
  if (checksum_) return {};
  if (unread_.size() < kFirstLineBytesMax && unread_.find('\n') == Bytes::npos) return {};
  const Bytes line = first_line_of(store_);
  if (!unread_.starts_with(line)) return refuse_beginning(unread_, store_);
  checksum_ = crc32c(line);
  unread_.erase(0, line.size());
  return {};
}

Status Parser::read_block(BytesView records, std::uint32_t checksum) {
  checksum_ = crc32c(records, checksum_.value_or(0));
  if (checksum_ != checksum) return damaged();
  has_ended_ = records.empty();
  while (!records.empty()) {
    if (records.size() < kHeadBytes) return damaged();
    const std::size_t key = number_at<std::uint32_t>(records, 0);
    const std::size_t value = number_at<std::uint32_t>(records, 4);
    records.remove_prefix(kHeadBytes);
    if (records.size() < key + value) return damaged();
    Status taken = take_ ? take_(records.substr(0, key), records.substr(key, value)) : Status();
    if (!taken) return taken;
    records.remove_prefix(key + value);
  }
  return {};
}

Result<std::uint32_t> Parser::finish() const {
  if (!checksum_) return refuse_beginning(unread_, store_);
  if (has_ended_) return *checksum_;
  return Error{Errc::kInvalid, "the backup is incomplete; make a new one, or use another copy"};
}

Result<std::uint32_t> read(Yield& yield, machine::Snapshot& file, const std::string& store,
                           const TakeRecord& take) {
  Parser parser(store, take);
  for (std::uint64_t offset = 0; offset < file.bytes();) {
    const Result<Bytes> piece = file.read(yield, offset, kBlockBytes);
    if (!piece) return piece.error();
    if (const Status fed = parser.feed(*piece); !fed) return fed.error();
    offset += piece->size();
  }
  return parser.finish();
}

std::string store_of(BytesView beginning) {
  const Bytes prefix = Bytes(kMagic).append(kVersion);
  const std::size_t end = beginning.substr(0, kFirstLineBytesMax).find('\n');
  if (!beginning.starts_with(prefix) || end == BytesView::npos) return {};
  const BytesView name = beginning.substr(prefix.size(), end - prefix.size());
  const bool is_word = std::ranges::all_of(name, [](char c) { return c >= 'a' && c <= 'z'; });
  return is_word ? std::string(name) : std::string();
}

Error unknown_records() {
  return {Errc::kInvalid,
          "the backup was written by another version of the program; restore it with that version"};
}

}  // namespace plumbline::backup
