#include "nodes/partition/exporter.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/base/crc32c.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/partition/host/reader.h"
#include "nodes/storage/states.h"
#include "nodes/world/exists.h"
#include "nodes/world/files.h"

namespace plumbline::partition {
namespace {

const trace::Probe kExported{"partition.exported", trace::Probe::Need::kOptional};

constexpr const char* kPartialFolder = "exports.partial";
constexpr std::size_t kExportsMax = 16;
constexpr std::size_t kExportedAtOnce = 256;  // rows
constexpr std::size_t kNameBytesMax = 200;

bool is_plain_name(const std::string& name) {
  const auto is_special = [](unsigned char c) { return c == '/' || c < ' '; };
  return !name.empty() && name.size() <= kNameBytesMax && name[0] != '.' &&
         std::none_of(name.begin(), name.end(), is_special);
}

std::string export_path(const std::string& name) {
  return std::string(kExportsFolder) + "/" + name;
}

}  // namespace

// A crash may have left a part of a snapshot, which can be as large as its partition.
Exporter::Exporter(Context& context, Reads& reads) : context_(context), reads_(reads) {
  const Result<bool> is_left = folder_exists(Yield::never(), context.world.disk, kPartialFolder);
  if (is_left && !*is_left) return;
  context.world.tasks.spawn("export", [this](Yield& yield) {
    const fiber::Lock lock(writing_, yield);
    static_cast<void>(storage::remove_folder(yield, context_.world.disk, kPartialFolder));
  });
}

mkv::Reply Exporter::begin(Yield& yield, GroupId group, const std::string& name, Instant deadline) {
  // A transaction that has its locks now may have been acknowledged. Later ones need no wait.
  std::optional<std::set<Bytes>> earlier;
  auto at = reads_.settle(yield, group, deadline, [&earlier](const mkv::Ledger& ledger) {
    std::set<Bytes> left;
    for (const mkv::Transaction& txn : ledger.prepared()) {
      if (!earlier || earlier->contains(txn.id())) left.insert(txn.id());
    }
    return !earlier.emplace(std::move(left)).empty();
  });
  return at ? begin_writing(yield, std::move(*at), name) : make_reply(mkv::Reply::ELSEWHERE);
}

mkv::Reply Exporter::begin_own(Yield& yield, GroupId group, const std::string& name,
                               Instant deadline) {
  const std::shared_ptr<Part> part = context_.parts->find(group);
  if (part == nullptr)
    return make_reply(mkv::Reply::INVALID,
                      "node " + std::to_string(context_.world.self.value) +
                          " has no replica of the partition; choose another node");
  if (!part->changed.wait(yield, context_.world, deadline, [&] { return !part->busy; }) ||
      part->has_ended())
    return make_reply(mkv::Reply::ELSEWHERE);
  return begin_writing(yield, {part->record, context_.parts->storage().view()}, name);
}

mkv::Reply Exporter::begin_writing(Yield& yield, Reading at, const std::string& name) {
  if (!is_plain_name(name)) {
    return make_reply(mkv::Reply::INVALID, "the path " + placement::quote(name) +
                                               " must be a name of 1 to " +
                                               std::to_string(kNameBytesMax) +
                                               " bytes, without a slash or a leading dot");
  }
  const std::string node = "node " + std::to_string(context_.world.self.value);
  if (open_.size() >= marks::limit("partition.one_export", kExportsMax, 1))
    return make_reply(mkv::Reply::EXHAUSTED, node + " is writing " + std::to_string(kExportsMax) +
                                                 because(why::kHindered, " snapshots; try again"));
  if (open_.contains(name) || context_.world.disk.list(yield, export_path(name)) ||
      !open_.emplace(name, marks::hold("open exports")).second) {
    return make_reply(mkv::Reply::INVALID, node + " has a snapshot " + placement::quote(name) +
                                               " already; choose another name");
  }
  mkv::Reply reply = context_.reply_with_position(at.record->state());
  context_.world.tasks.spawn("export", [this, name, reading = std::move(at)](Yield& own) {
    const fiber::Lock lock(writing_, own);
    if (const Status written = write(own, reading, name); !written) {
      context_.warn("cannot write the snapshot " + placement::quote(name) + ": " +
                    written.error().message());
      static_cast<void>(storage::remove_folder(own, context_.world.disk, kPartialFolder));
    }
    open_.erase(name);
  });
  return reply;
}

Status Exporter::write(Yield& yield, const Reading& at, const std::string& name) {
  Disk& disk = context_.world.disk;
  const std::string folder = std::string(kPartialFolder);
  Status done = storage::remove_folder(yield, disk, folder);
  if (done) done = ensure_directory(yield, disk, kExportsFolder);
  if (done) done = ensure_directory(yield, disk, folder);
  if (!done) return done;
  const Result<Manifest> manifest = write_rows(yield, at, folder + "/" + kRowsFile);
  if (!manifest) return manifest.error();
  done = write_synced_file(yield, disk, folder + "/" + kManifestFile, to_line(*manifest));
  if (done) done = disk.sync_directory(yield, folder);
  // The snapshot gets its name only when it is durable, so no reader takes a part for the whole.
  if (done) done = disk.rename(yield, folder, export_path(name));
  if (done) done = disk.sync_directory(yield, "");
  if (done) done = disk.sync_directory(yield, kExportsFolder);
  if (done) context_.world.trace.reached(kExported);
  return done;
}

Result<Manifest> Exporter::write_rows(Yield& yield, const Reading& at,
                                      const std::string& path) const {
  const mkv::GroupState& state = at.record->state();
  Manifest manifest{.partition = state.shape().id(),
                    .start = state.shape().start(),
                    .end = state.shape().end(),
                    .position = state.position(),
                    .timestamp = state.timestamp()};
  const auto file = context_.world.disk.open(yield, path, OpenMode::kCreate);
  if (!file) return file.error();
  for (Bytes from;;) {
    marks::may_stall(yield, "partition.export_page");
    // All pages come from one view, so the rows are exactly those at the manifest's position.
    const auto rows = scan_rows(yield, *at.view, *at.record, {from, {}}, kExportedAtOnce);
    if (!rows) return rows.error();
    if (rows->empty()) break;
    from = placement::key_after(rows->back().key());
    std::string lines;
    for (const mkv::Row& row : *rows) {
      if (!pipeline::has_expired(row, state.timestamp())) lines += to_line(row);
    }
    if (const Status written = (*file)->write(yield, manifest.bytes, lines); !written)
      return written.error();
    manifest.bytes += lines.size();
    manifest.crc32c = crc32c(lines, manifest.crc32c);
  }
  if (const Status synced = (*file)->sync(yield); !synced) return synced.error();
  return manifest;
}

}  // namespace plumbline::partition
