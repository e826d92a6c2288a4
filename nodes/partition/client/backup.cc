#include "nodes/partition/client/backup.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/crc32c.h"
#include "nodes/base/json/json.h"
#include "nodes/base/utf8.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::partition {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::uint64_t kManifestFormat = 1;
constexpr const char* kNoBinlogLine = "it is no complete line of plumbctl binlog in UTF-8";

void put_bytes(Json& object, const std::string& name, const Bytes& bytes) {
  const bool is_text = is_utf8(bytes);
  object[is_text ? name : name + "_base64"] = is_text ? bytes : encode_base64(bytes);
}

std::optional<Bytes> bytes_in(const Json& object, const std::string& name) {
  if (object.contains(name) && object[name].is_string()) return object[name].get<Bytes>();
  const auto encoded = object.find(name + "_base64");
  return encoded != object.end() && encoded->is_string() ? decode_base64(encoded->get<Bytes>())
                                                         : std::nullopt;
}

std::uint64_t number_in(const Json& object, const char* name) {
  return object.contains(name) && object[name].is_number_unsigned()
             ? object[name].get<std::uint64_t>()
             : 0;
}

Json json_of(const mkv::Row& row) {
  Json object;
  put_bytes(object, "key", row.key());
  if (row.absent()) {
    object["removed"] = true;
  } else {
    put_bytes(object, "value", row.value());
  }
  object["etag"] = row.etag();
  if (row.expires() != 0) object["expires"] = row.expires();
  return object;
}

Json json_of(const Manifest& manifest) {
  Json object{{"format", kManifestFormat}, {"partition", manifest.partition}};
  put_bytes(object, "start", manifest.start);
  put_bytes(object, "end", manifest.end);
  object["position"] = manifest.position;
  object["timestamp"] = manifest.timestamp;
  object["rows_bytes"] = manifest.bytes;
  object["rows_crc32c"] = manifest.crc32c;
  const std::uint32_t own = crc32c(dump_json(object));
  object["crc32c"] = own;
  return object;
}

Result<mkv::Row> row_in(const Json& object) {
  const auto key = bytes_in(object, "key");
  const auto value = bytes_in(object, "value");
  if (!key || key->empty() || value.has_value() == object.contains("removed")) {
    return Error{Errc::kInvalid, R"(a row needs "key", and either "value" or "removed")"};
  }
  mkv::Row row;
  row.set_key(*key);
  row.set_value(value.value_or(""));
  row.set_absent(!value);
  row.set_etag(number_in(object, "etag"));
  row.set_expires(number_in(object, "expires"));
  return row;
}

}  // namespace

std::string to_line(const Manifest& manifest) { return dump_json(json_of(manifest)) + "\n"; }

std::string to_line(const mkv::Row& row) { return dump_json(json_of(row)) + "\n"; }

std::string to_line(std::uint64_t partition, const mkv::Change& change) {
  Json object{{"partition", partition},
              {"position", change.position()},
              {"timestamp", change.timestamp()},
              {"rows", Json::array()}};
  for (const mkv::Row& row : change.rows()) object["rows"].push_back(json_of(row));
  if (change.has_end()) put_bytes(object, "end", change.end());
  return dump_json(object) + "\n";
}

std::string to_line(const mkv::BinlogCursor& cursor) {
  const Bytes bytes = cursor.SerializeAsString();
  return dump_json(Json{{"cursor", encode_base64(bytes)}, {"crc32c", crc32c(bytes)}}) + "\n";
}

Result<Manifest> parse_manifest(std::string_view line) {
  const Json object = parse_json_text<Json>(line);
  if (number_in(object, "format") != kManifestFormat)
    return Error{Errc::kInvalid, "it is no manifest of a snapshot, or one of a later version"};
  const Manifest manifest{.partition = number_in(object, "partition"),
                          .start = bytes_in(object, "start").value_or(""),
                          .end = bytes_in(object, "end").value_or(""),
                          .position = number_in(object, "position"),
                          .timestamp = number_in(object, "timestamp"),
                          .bytes = number_in(object, "rows_bytes"),
                          .crc32c = static_cast<std::uint32_t>(number_in(object, "rows_crc32c"))};
  if (number_in(json_of(manifest), "crc32c") != number_in(object, "crc32c"))
    return Error{Errc::kCorrupt, "its checksum differs; use another copy"};
  return manifest;
}

Result<mkv::Row> parse_row(std::string_view line) { return row_in(parse_json_text<Json>(line)); }

Result<mkv::Change> continue_with(Manifest& reached, std::string_view line) {
  const auto invalid = [](std::string why) { return Error{Errc::kInvalid, std::move(why)}; };
  const Json object = parse_json_text<Json>(line);
  if (object.contains("cursor"))
    return invalid("it follows a range of keys; a restore needs the output of plumbctl binlog ID");
  const std::uint64_t position = number_in(object, "position");
  if (position == 0 || !object.contains("rows") || !object["rows"].is_array())
    return invalid(kNoBinlogLine);
  if (const std::uint64_t own = number_in(object, "partition"); own != reached.partition) {
    return invalid("it belongs to partition " + std::to_string(own) +
                   ", and the snapshot to partition " + std::to_string(reached.partition));
  }
  mkv::Change change;
  if (position <= reached.position) return change;
  if (position != reached.position + 1)
    return invalid("the change at position " + std::to_string(reached.position + 1) +
                   " is missing before it");
  for (const Json& one : object["rows"]) {
    Result<mkv::Row> row = row_in(one);
    if (!row) return row.error();
    *change.add_rows() = std::move(*row);
  }
  if (const auto end = bytes_in(object, "end")) {
    if (end->empty() || !placement::Range{reached.start, reached.end}.contains(*end)) {
      return invalid(
          "a merge has added keys that the snapshot lacks; use a later snapshot, or the output of "
          "`plumbctl binlog` without an id");
    }
    reached.end = *end;
  }
  reached.position = position;
  return change;
}

Status BinlogReplay::take_cursor(std::string_view line) {
  std::optional<BinlogFollower> follower;
  if (Status read = resume_after(follower, line); !read) return read;
  if (!follower) return Error{Errc::kInvalid, kNoBinlogLine};
  const mkv::BinlogCursor cursor = follower->cursor();
  const placement::Range range{snapshot_.start, snapshot_.end};
  if (range.within(placement::range_of(cursor)) != range) {
    return Error{Errc::kInvalid, "it follows " + describe(placement::range_of(cursor)) +
                                     ", but the snapshot has " + describe(range)};
  }
  follows_range_ = true;
  for (const auto& lane : cursor.lanes()) {
    begins_in_time_ |= lane.next().partition() == snapshot_.partition &&
                       lane.next().position() <= snapshot_.position + 1;
  }
  return {};
}

Result<mkv::Change> BinlogReplay::take(std::string_view line) {
  const Json object = parse_json_text<Json>(line);
  mkv::Change change;
  if (object.contains("cursor")) {
    if (const Status taken = take_cursor(line); !taken) return taken.error();
    return change;
  }
  if (!follows_range_) {
    Result<mkv::Change> next = continue_with(reached_, line);
    if (!next || reached_.end == snapshot_.end) return next;
    return Error{Errc::kInvalid,
                 "the partition was split here, and the file lacks the later changes of the keys "
                 "that have left it; use the output of `plumbctl binlog` without an id"};
  }
  const std::uint64_t position = number_in(object, "position");
  if (position == 0 || !object.contains("rows") || !object["rows"].is_array())
    return Error{Errc::kInvalid, kNoBinlogLine};
  if (number_in(object, "partition") == snapshot_.partition) {
    begins_in_time_ |= position <= snapshot_.position + 1;
    reached_.position = std::max(reached_.position, position);
  }
  // The timestamps of a key rise through splits and merges.
  const bool is_later = number_in(object, "timestamp") > snapshot_.timestamp;
  for (const Json& one : object["rows"]) {
    Result<mkv::Row> row = row_in(one);
    if (!row) return row.error();
    if (!placement::Range{snapshot_.start, snapshot_.end}.contains(row->key())) continue;
    begins_in_time_ |= !is_later;
    if (is_later) *change.add_rows() = std::move(*row);
  }
  return change;
}

// A follower leaves no gap, so one place from before the snapshot proves that nothing is missing.
Result<Manifest> BinlogReplay::finish() const {
  if (!follows_range_ || begins_in_time_) return reached_;
  return Error{Errc::kInvalid, "the binlog begins after position " +
                                   std::to_string(snapshot_.position + 1) + " of partition " +
                                   std::to_string(snapshot_.partition) +
                                   ", so changes are missing; use a later snapshot"};
}

Status resume_after(std::optional<BinlogFollower>& follower, std::string_view line) {
  const Json object = parse_json_text<Json>(line);
  if (const std::optional<Bytes> text = bytes_in(object, "cursor")) {
    const Bytes bytes = decode_base64(*text).value_or("");
    mkv::BinlogCursor cursor;
    if (!cursor.ParseFromString(bytes) || !is_valid(cursor) ||
        crc32c(bytes) != number_in(object, "crc32c"))
      return Error{Errc::kInvalid, "its cursor is damaged; remove the line"};
    follower.emplace(cursor);
    return {};
  }
  const std::uint64_t position = number_in(object, "position");
  if (position == 0) return Error{Errc::kInvalid, kNoBinlogLine};
  if (follower) follower->skip(number_in(object, "partition"), position);
  return {};
}

}  // namespace plumbline::partition
