#include "nodes/etcd/snapshot/sorter.h"

#include <algorithm>

#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/nameless.h"

namespace plumbline::etcd {
namespace {

// The merge holds one block of each run.
constexpr std::size_t kSortedBlockBytes = 16 << 10;

}  // namespace

Status Sorter::add(Bytes item) {
  unsorted_bytes_ += sizeof(Bytes) + item.size();
  unsorted_.push_back(std::move(item));
  if (unsorted_bytes_ < memory_bytes_) return {};
  end_run();
  Status done = file_ ? Status() : open_file();
  for (Block& block : runs_.back().blocks) {
    if (done) done = move_to_file(block);
  }
  return !done && done.error().code == Errc::kNoSpace ? Status() : done;
}

void Sorter::end_run() {
  std::ranges::sort(unsorted_);
  std::vector<Block>& blocks = runs_.emplace_back().blocks;
  for (const Bytes& item : std::exchange(unsorted_, {})) {
    if (blocks.empty() || blocks.back().bytes.size() >= kSortedBlockBytes) blocks.emplace_back();
    append_number(blocks.back().bytes, static_cast<std::uint32_t>(item.size()));
    blocks.back().bytes += item;
  }
  unsorted_bytes_ = 0;
}

Status Sorter::open_file() {
  auto file = storage::create_without_name(disk_, path_);
  if (!file) return file.error();
  file_ = std::move(*file);
  return {};
}

Status Sorter::move_to_file(Block& block) {
  if (Status done = file_->write(Yield::never(), file_bytes_, block.bytes); !done) return done;
  const Bytes bytes = std::move(block.bytes);
  block = {.offset = file_bytes_, .size = bytes.size(), .checksum = crc32c(bytes)};
  file_bytes_ += bytes.size();
  return {};
}

Result<Bytes> Sorter::load(const Block& block) {
  if (!block.bytes.empty()) return block.bytes;
  Bytes bytes(block.size, '\0');
  const Result<std::size_t> read = file_->read(Yield::never(), block.offset, bytes);
  if (!read) return read.error();
  if (crc32c(bytes) != block.checksum) return Error{Errc::kIo, "the temporary file " + path_};
  return bytes;
}

Status Sorter::advance(std::size_t index) {
  Run& run = runs_[index];
  if (run.at == run.current.size()) {
    if (run.next_block == run.blocks.size()) return {};
    Result<Bytes> loaded = load(run.blocks[run.next_block++]);
    if (!loaded) return loaded.error();
    run.current = std::move(*loaded);
    run.at = 0;
  }
  const auto size = number_at<std::uint32_t>(run.current, run.at);
  heads_.emplace(run.current.substr(run.at + sizeof size, size), index);
  run.at += sizeof size + size;
  return {};
}

Status Sorter::rewind() {
  if (!unsorted_.empty()) end_run();
  heads_ = {};
  for (std::size_t index = 0; index < runs_.size(); ++index) {
    runs_[index] = {.blocks = std::move(runs_[index].blocks)};
    if (Status done = advance(index); !done) return done;
  }
  return {};
}

Result<Bytes> Sorter::next() {
  Head least = heads_.top();
  heads_.pop();
  if (const Status done = advance(least.second); !done) return done.error();
  return std::move(least.first);
}

}  // namespace plumbline::etcd
