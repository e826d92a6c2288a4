#include "scenarios/subjects/maelstrom/disk_service.h"

#include <utility>

#include "nodes/world/open_or_create.h"

namespace plumbline::programs {
namespace {

constexpr std::uint64_t kFileBytesMax = 16 << 20;

Result<std::string> file_name_in(const Json& request, const char* field) {
  const std::string name = text_in(request, field);
  if (!name.empty() && name[0] != '.' && name == label_of(name)) return name;
  return Error{
      Errc::kInvalid,
      std::string(field) +
          " must be a name of up to 60 letters, digits, dashes, underscores and inner dots"};
}

Result<std::uint64_t> position_in(const Json& request, const char* field) {
  const std::int64_t position = integer_of(member(request, field)).value_or(-1);
  if (position >= 0 && std::cmp_less_equal(position, kFileBytesMax))
    return static_cast<std::uint64_t>(position);
  return Error{Errc::kInvalid, std::string(field) + " must be an integer from 0 to 16777216"};
}

Status write_file(Yield& yield, Disk& disk, const std::string& path, const Json& request) {
  if (!member(request, "data").is_string()) return Error{Errc::kInvalid, "data must be a string"};
  const std::string data = text_in(request, "data");
  const bool appends = member(request, "offset").is_null();
  Result<std::uint64_t> offset = position_in(request, "offset");
  if (!appends && !offset) return offset.error();
  auto file = open_or_create(yield, disk, path);
  if (!file) return file.error();
  if (appends) offset = (*file)->size(yield);
  if (!offset) return offset.error();
  if (*offset + data.size() > kFileBytesMax)
    return Error{Errc::kNoSpace, "a file has at most 16 MiB"};
  return (*file)->write(yield, *offset, data);
}

Status read_file(Yield& yield, File& file, Json& answer) {
  const Result<std::uint64_t> size = file.size(yield);
  if (!size) return size.error();
  std::string data(*size, '\0');
  if (const auto read = file.read(yield, 0, data); !read) return read.error();
  answer["data"] = std::move(data);
  return {};
}

Status do_disk_request(Yield& yield, Disk& disk, const Json& request, Json& answer) {
  const std::string type = text_in(request, "type");
  if (type == "sync" && !request.contains("path")) return disk.sync_directory(yield, "");
  const Result<std::string> path = file_name_in(request, "path");
  if (!path) return path.error();
  if (type == "write") return write_file(yield, disk, *path, request);
  if (type == "remove") return disk.remove(yield, *path);
  if (type == "rename") {
    const Result<std::string> to = file_name_in(request, "to");
    return to ? disk.rename(yield, *path, *to) : to.error();
  }
  if (type != "read" && type != "sync" && type != "truncate")
    return Error{Errc::kUnsupported, "disk has read, write, sync, truncate, rename and remove"};
  const auto file = disk.open(yield, *path, OpenMode::kWrite);
  if (!file) return file.error();
  if (type == "read") return read_file(yield, **file, answer);
  if (type == "truncate") {
    const Result<std::uint64_t> size = position_in(request, "size");
    return size ? (*file)->truncate(yield, *size) : size.error();
  }
  const Status synced = (*file)->sync(yield);
  return synced ? disk.sync_directory(yield, "") : synced;
}

}  // namespace

Json serve_disk(Yield& yield, Disk& disk, const Json& request) {
  Json answer = {{"type", text_in(request, "type") + "_ok"}};
  const Status done = do_disk_request(yield, disk, request, answer);
  if (done) return answer;
  switch (done.error().code) {
    case Errc::kNotFound: return error_body(kKeyDoesNotExist, "the file does not exist");
    case Errc::kInvalid: return error_body(kMalformedRequest, done.error().detail);
    case Errc::kUnsupported: return error_body(kNotSupported, done.error().detail);
    default: return error_body(kCrash, done.error().message());
  }
}

}  // namespace plumbline::programs
