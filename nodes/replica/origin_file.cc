#include "nodes/replica/origin_file.h"

#include <cstdint>

#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"

namespace plumbline::replica {
namespace {

constexpr const char* kNewOriginFile = "origin.new";
constexpr std::uint32_t kOriginVersion = 1;
constexpr std::size_t kOriginBytesMax = 32 << 10;

}  // namespace

Bytes encode_origin_file(wire::OriginFile file) {
  file.set_version(kOriginVersion);
  Bytes bytes = file.SerializeAsString();
  append_number(bytes, crc32c(bytes));
  return bytes;
}

std::optional<wire::OriginFile> decode_origin_file(BytesView bytes) {
  if (bytes.size() <= sizeof(std::uint32_t)) return std::nullopt;
  const Bytes message(bytes.substr(0, bytes.size() - sizeof(std::uint32_t)));
  wire::OriginFile file;
  const bool is_whole = number_at<std::uint32_t>(bytes, message.size()) == crc32c(message) &&
                        file.ParseFromString(message) && file.version() == kOriginVersion;
  return is_whole ? std::optional(std::move(file)) : std::nullopt;
}

Result<wire::OriginFile> load_origin_file(Yield& yield, Disk& disk) {
  const auto file = disk.open(yield, kOriginFile, OpenMode::kRead);
  Bytes bytes(kOriginBytesMax, '\0');
  const Result<std::size_t> size = file ? (*file)->read(yield, 0, bytes) : file.error();
  if (!size && size.error().code != Errc::kNotFound) {
    return Error{size.error().code, "cannot read the file `origin` of the data directory: " +
                                        size.error().message() + "; check the disk"};
  }
  bytes.resize(size ? *size : 0);
  return decode_origin_file(bytes).value_or(wire::OriginFile());
}

wire::OriginFile read_origin_file(Yield& yield, Disk& disk) {
  const Result<wire::OriginFile> file = load_origin_file(yield, disk);
  return file ? *file : wire::OriginFile();
}

Status write_origin_file(Yield& yield, Disk& disk, const wire::OriginFile& file) {
  Status done = disk.remove(yield, kNewOriginFile);
  if (!done && done.error().code != Errc::kNotFound) return done;
  const auto next = disk.open(yield, kNewOriginFile, OpenMode::kCreate);
  if (!next) return next.error();
  done = (*next)->write(yield, 0, encode_origin_file(file));
  if (done) done = (*next)->sync(yield);
  if (done) done = disk.rename(yield, kNewOriginFile, kOriginFile);
  return done ? disk.sync_directory(yield, "") : done;
}

void clear_listed(wire::Origin& origin) {
  origin.clear_listed();
  origin.clear_listed_others();
}

void begin_on_purpose(wire::OriginFile& file) {
  clear_listed(*file.mutable_origin());
  file.mutable_origin()->set_cause(wire::Origin::ON_PURPOSE);
  file.mutable_origin()->clear_since();
  file.clear_older_store();
  file.clear_store();
  file.clear_address();
  file.set_created_at(0);
}

}  // namespace plumbline::replica
