#include "nodes/storage/status.h"

namespace plumbline::storage {

rocksdb::IOStatus io_status_of(const Error& error) {
  const std::string text = error.message();
  switch (error.code) {
    case Errc::kNotFound: return rocksdb::IOStatus::PathNotFound(text);
    case Errc::kNoSpace: return rocksdb::IOStatus::NoSpace(text);
    case Errc::kCorrupt: return rocksdb::IOStatus::Corruption(text);
    default: return rocksdb::IOStatus::IOError(text);
  }
}

rocksdb::IOStatus io_status_of(const Status& status) {
  return status ? rocksdb::IOStatus::OK() : io_status_of(status.error());
}

Status status_of(const rocksdb::Status& status, const std::string& path) {
  if (status.ok()) return {};
  const auto code = [&] {
    if (status.IsCorruption() || status.IsPathNotFound()) return Errc::kCorrupt;
    if (status.IsNoSpace()) return Errc::kNoSpace;
    return status.IsIOError() ? Errc::kIo : Errc::kInvalid;
  };
  std::string text = status.ToString();
  // For a missing table, RocksDB tries the name that LevelDB would use, and reports that one.
  if (const std::size_t at = text.find(".ldb"); at != std::string::npos)
    text.replace(at, 4, ".sst");
  return Error{code(), "storage engine in " + path + ": " + text, /*by_system=*/true};
}

}  // namespace plumbline::storage
