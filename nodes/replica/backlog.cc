#include "nodes/replica/backlog.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/crc32c.h"
#include "nodes/replica/codec.h"
#include "nodes/world/aside.h"
#include "nodes/world/exists.h"

namespace plumbline::replica {

Status Backlog::remove_all(Yield& yield, Disk& disk) {
  const Result<bool> exists = folder_exists(yield, disk, kDirectory);
  if (!exists) return exists.error();
  return *exists ? remove_tree(yield, disk, kDirectory) : Status();
}

Backlog::Backlog(Disk& disk, std::string name, std::uint64_t file_bytes)
    : disk_(disk), name_(std::move(name)), file_bytes_(file_bytes) {}

void Backlog::add(raft::Message append) {
  PLUMB_ASSERT(!append.entries.empty());
  PLUMB_ASSERT(batches_.empty() || batches_.back().last <= append.index);
  batches_.push_back({.last = append.index.plus(append.entries.size()), .before = added_bytes_});
  for (const raft::Entry& entry : append.entries) added_bytes_ += weight_of(entry);
  unwritten_.push_back(std::move(append));
}

Status Backlog::begin_part(Yield& yield) {
  const Status made = disk_.make_directory(yield, kDirectory);
  if (!made && made.error().code != Errc::kExists) return made;
  std::string path = kDirectory + ("/" + name_) + "-" + std::to_string(++parts_begun_);
  auto file = disk_.open(yield, path, OpenMode::kCreate);
  if (!file) return file.error();
  parts_.push_back({.path = std::move(path), .file = std::move(*file), .last = {}});
  return {};
}

Status Backlog::write(Yield& yield) {
  while (!unwritten_.empty()) {
    if (parts_.empty() || parts_.back().bytes >= file_bytes_) {
      if (Status begun = begin_part(yield); !begun) return begun;
    }
    Part& part = parts_.back();
    const Bytes bytes = encode(GroupId(), unwritten_.front());
    if (Status written = part.file->write(yield, part.bytes, bytes); !written) return written;
    Batch& batch = batches_[batches_.size() - unwritten_.size()];
    batch.file = part.file.get();
    batch.offset = part.bytes;
    batch.bytes = static_cast<std::uint32_t>(bytes.size());
    batch.checksum = crc32c(bytes);
    part.bytes += bytes.size();
    part.last = batch.last;
    unwritten_.pop_front();
  }
  return {};
}

std::deque<Backlog::Batch>::const_iterator Backlog::batch_after(LogIndex index) const {
  return std::upper_bound(batches_.begin(), batches_.end(), index,
                          [](LogIndex one, const Batch& batch) { return one < batch.last; });
}

Result<raft::Message> Backlog::read(Yield& yield, LogIndex index) {
  if (Status written = write(yield); !written) return written.error();
  PLUMB_ASSERT(batch_after(index) != batches_.end());
  const Batch batch = *batch_after(index);
  Bytes bytes(batch.bytes, '\0');
  if (const auto got = batch.file->read(yield, batch.offset, bytes); !got) return got.error();
  std::optional<GroupMessage> found;
  if (crc32c(bytes) == batch.checksum) found = decode_message(bytes);
  if (!found) return Error{Errc::kCorrupt, "a file in `backlog` is damaged"};
  raft::Message& append = found->message;
  PLUMB_ASSERT(append.index <= index);
  if (const std::size_t known = index.value - append.index.value; known != 0) {
    append.index = index;
    append.log_term = append.entries[known - 1].term;
    append.entries.erase_front(known);
  }
  return std::move(append);
}

// A file that cannot be removed costs only space, until the next start.
void Backlog::drop_through(Yield& yield, LogIndex index) {
  for (;;) {
    while (!batches_.empty() && batches_.front().last <= index) {
      if (unwritten_.size() == batches_.size()) unwritten_.pop_front();
      batches_.pop_front();
    }
    if (parts_.empty() || parts_.front().last > index) return;
    const std::string path = std::move(parts_.front().path);
    parts_.pop_front();
    static_cast<void>(disk_.remove(yield, path));
  }
}

std::uint64_t Backlog::bytes_after(LogIndex index) const {
  const auto batch = batch_after(index);
  return batch == batches_.end() ? 0 : added_bytes_ - batch->before;
}

}  // namespace plumbline::replica
