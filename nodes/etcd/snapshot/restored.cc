#include "nodes/etcd/snapshot/restored.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "nodes/base/big_endian.h"
#include "nodes/base/json/json.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/gateway/wire.h"
#include "nodes/etcd/snapshot/bolt_reader.h"
#include "nodes/etcd/snapshot/file_hash.h"
#include "nodes/etcd/snapshot/schema.h"

namespace plumbline::etcd {
namespace {

// The types of walpb.Record.
enum LogRecord : std::uint8_t { kOfMetadata = 1, kOfEntry, kOfState, kOfChecksum, kOfSnapshot };

gateway::Piece field_in(BytesView message, std::uint64_t field) {
  while (const std::optional<gateway::Piece> piece = gateway::take_piece(message)) {
    if (piece->field == field) return *piece;
  }
  return {};
}

// A record follows its length, whose highest byte counts the padding. Zeros follow the last one.
std::optional<BytesView> take_log_record(BytesView& log) {
  if (log.size() < 8) return std::nullopt;
  const auto head = number_at<std::uint64_t>(log, 0);
  const std::uint64_t length = head << 8 >> 8;
  const std::uint64_t framed = 8 + length + (head >> 56 & 7);
  if (length == 0 || framed > log.size()) return std::nullopt;
  return std::exchange(log, log.substr(framed)).substr(8, length);
}

// From the fields Record.data, Entry.data and ConfChange.context.
std::optional<RestoredMember> member_added_by(BytesView record) {
  const BytesView text = field_in(field_in(field_in(record, 3).bytes, 4).bytes, 4).bytes;
  nlohmann::json added = parse_json_text(text);
  if (!added.is_object() || !added["name"].is_string()) return std::nullopt;
  RestoredMember member{added["name"].get<std::string>(), {}};
  for (const nlohmann::json& url : added["peerURLs"]) {
    if (url.is_string()) member.peer_urls.push_back(url.get<std::string>());
  }
  return member.peer_urls.empty() ? std::nullopt : std::optional(member);
}

class RestoredDatabase final : public machine::Snapshot {
 public:
  RestoredDatabase(std::shared_ptr<machine::Snapshot> file, Bytes hash)
      : file_(std::move(file)), hash_(std::move(hash)) {}

  std::uint64_t bytes() const override { return file_->bytes(); }
  Result<Bytes> read(Yield& yield, std::uint64_t offset, std::size_t most) override {
    return file_->read(yield, offset, most);
  }
  Bytes content_hash() const override { return hash_; }

 private:
  const std::shared_ptr<machine::Snapshot> file_;
  const Bytes hash_;
};

}  // namespace

std::vector<RestoredMember> read_restored_log(BytesView log) {
  std::vector<RestoredMember> members;
  std::vector<std::uint64_t> types;
  while (const std::optional<BytesView> record = take_log_record(log)) {
    types.push_back(field_in(*record, 1).number);
    if (auto member = member_added_by(*record)) members.push_back(std::move(*member));
  }
  std::vector<std::uint64_t> fresh = {kOfChecksum, kOfMetadata, kOfSnapshot};
  fresh.insert(fresh.end(), members.size(), kOfEntry);
  fresh.insert(fresh.end(), {kOfState, kOfSnapshot});
  if (types != fresh || log.find_first_not_of('\0') != BytesView::npos) return {};
  return members;
}

Result<std::shared_ptr<machine::Snapshot>> open_restored_database(
    std::shared_ptr<machine::Snapshot> file) {
  const Result<bolt::Reader> reader = bolt::Reader::open(*file);
  if (!reader) return reader.error();
  FileHash hash;
  for (const BytesView bucket : etcd_file::kBuckets) {
    const Status read = reader->for_each(bucket, [&](BytesView key, BytesView value) {
      for (const BytesView part : {bucket, key, value}) {
        hash.add(big_endian(std::uint64_t{part.size()}));
        hash.add(part);
      }
      return Status();
    });
    if (!read) return read.error();
  }
  return {std::make_shared<RestoredDatabase>(std::move(file), hash.value())};
}

}  // namespace plumbline::etcd
