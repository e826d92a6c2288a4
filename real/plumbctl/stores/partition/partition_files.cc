#include "real/plumbctl/stores/partition/partition_files.h"

#include <cstddef>
#include <cstdio>
#include <fstream>
#include <functional>
#include <utility>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include "nodes/base/crc32c.h"
#include "nodes/partition/client/backup.h"
#include "nodes/partition/placement/range.h"
#include "real/plumbctl/stores/partition/partitions.h"

namespace plumbline::ctl {
namespace {

// Of one transaction, unless a single row has more.
constexpr int kRestoredRowsMax = 128;
constexpr std::size_t kRestoredBytesMax = 512 << 10;

using TakeRow = std::function<Status(const mkv::Row&)>;

// `take` receives each line without its line feed.
Status for_lines(const std::string& path, const std::function<Status(const std::string&)>& take) {
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(path, unknown))
    return Error{Errc::kInvalid,
                 path + ": " +
                     (unknown ? unknown.message()
                              : "it must be a regular file, because it is read several times")};
  std::ifstream file(path, std::ios::binary);
  std::string line;
  for (std::uint64_t number = 1; std::getline(file, line); ++number) {
    if (const Status taken = take(line); !taken)
      return Error{Errc::kInvalid,
                   path + ":" + std::to_string(number) + ": " + taken.error().detail};
  }
  return file.eof() ? Status() : Error{Errc::kInvalid, path + ": " + std::strerror(errno)};
}

// Returns the range and the position at the end.
Result<partition::Manifest> read_snapshot(const std::string& directory,
                                          const std::optional<std::string>& binlog,
                                          const TakeRow& take) {
  const std::string manifest_path = directory + "/" + partition::kManifestFile;
  const std::string rows_path = directory + "/" + partition::kRowsFile;
  std::string text;
  Status read = for_lines(manifest_path, [&](const std::string& line) {
    text += line;
    return Status();
  });
  if (!read) return read.error();
  auto reached = partition::parse_manifest(text);
  if (!reached) return Error{Errc::kInvalid, manifest_path + ": " + reached.error().detail};
  std::uint32_t checksum = 0;
  read = for_lines(rows_path, [&](const std::string& line) {
    checksum = crc32c("\n", crc32c(line, checksum));
    const auto row = partition::parse_row(line);
    return row ? take(*row) : row.error();
  });
  if (!read) return read.error();
  if (checksum != reached->crc32c)
    return Error{Errc::kInvalid,
                 rows_path + " is damaged or was edited: its checksum differs from the manifest"};
  if (!binlog) return reached;
  partition::BinlogReplay replay(*reached);
  read = for_lines(*binlog, [&](const std::string& line) -> Status {
    if (line.empty() || line == "\r") return {};
    const auto change = replay.take(line);
    if (!change) return change.error();
    Status taken;
    for (int i = 0; taken && i < change->rows_size(); ++i) taken = take(change->rows(i));
    return taken;
  });
  return read ? replay.finish() : read.error();
}

// Writes rows in their order. A transaction has one partition, which every policy allows.
class RowWriter {
 public:
  RowWriter(Session& session, Yield& yield, partition::Client& store)
      : session_(session), yield_(yield), store_(store) {
    for (mkv::Partition& one : store.list(yield, session.next_deadline()))
      map_.take(std::move(one));
  }

  Status check(const mkv::Row& row) const {
    if (map_.find(row.key()) != nullptr) return {};
    return Error{Errc::kInvalid,
                 "no partition has the key " + placement::quote(row.key()) + "; add one"};
  }

  Status add(const mkv::Row& row) {
    const bool fits = batch_.operations_size() < kRestoredRowsMax &&
                      batch_.ByteSizeLong() + row.ByteSizeLong() <= kRestoredBytesMax &&
                      (batch_.operations().empty() ||
                       map_.find(batch_.operations(0).key()) == map_.find(row.key()));
    if (Status sent = fits ? Status() : send(); !sent) return sent;
    const double seconds_left = static_cast<double>(row.expires()) / 1e6 -
                                static_cast<double>(session_.world().clock.wall().ns) / 1e9;
    mkv::Operation& write = *batch_.add_operations();
    write.set_key(row.key());
    if (row.absent() || (row.expires() != 0 && seconds_left <= 0)) {
      write.set_kind(mkv::Operation::REMOVE);
      return {};
    }
    write.set_value(row.value());
    if (row.expires() != 0) write.set_ttl_seconds(seconds_left);
    return {};
  }

  Status send() {
    if (batch_.operations().empty()) return {};
    const partition::Outcome outcome =
        store_.txn(yield_, std::exchange(batch_, {}), session_.next_deadline());
    return outcome.fate == partition::Outcome::Fate::kAnswered ? Status()
                                                               : Error{Errc::kIo, outcome.detail};
  }

 private:
  Session& session_;
  Yield& yield_;
  partition::Client& store_;
  placement::Map map_;
  mkv::TxnRequest batch_;
};

}  // namespace

Report restore_snapshot(Session& session, const std::string& directory,
                        const std::optional<std::string>& binlog) {
  const auto end = read_snapshot(directory, binlog, [](const mkv::Row&) { return Status(); });
  if (!end) return {Outcome::kUsage, end.error().detail};
  const placement::Range range{end->start, end->end};
  const auto for_rows = [&](const TakeRow& take) {
    const auto read = read_snapshot(directory, binlog, take);
    return read ? Status() : read.error();
  };
  return with_partitions(session, [&](Yield& yield, partition::Client& store) -> Report {
    RowWriter writer(session, yield, store);
    Status done = for_rows([&](const mkv::Row& row) { return writer.check(row); });
    if (!done) return {Outcome::kRefused, done.error().detail};
    done = for_rows([&](const mkv::Row& row) { return writer.add(row); });
    if (done) done = writer.send();
    if (!done)
      return {Outcome::kUnknown,
              done.error().detail + "; some keys may be restored: repeat the command"};
    return {Outcome::kDone,
            "restored " + placement::describe(range) + " up to position " +
                std::to_string(end->position) + "\n",
            {{"position", end->position}}};
  });
}

}  // namespace plumbline::ctl
