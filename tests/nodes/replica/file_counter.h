#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "nodes/world/disk.h"
#include "tests/nodes/replica/counter.h"

namespace plumbline::replica::test {

// A counter that keeps its state in a file of its own, as a storage engine does: it is durable at
// the end of each batch, and its snapshots are checkpoints. Their bytes say which counter wrote
// them.
class FileCounter final : public Counter {
 public:
  FileCounter(Disk& disk, std::string writer) : disk_(disk), writer_(std::move(writer)) {}

  Status open(Yield& yield) override {
    auto file = disk_.open(yield, kPath, OpenMode::kRead);
    if (!file) return file.error().code == Errc::kNotFound ? Status() : Status(file.error());
    const Result<std::uint64_t> size = (*file)->size(yield);
    if (!size) return size.error();
    Bytes bytes(*size, '\0');
    const Result<std::size_t> got = (*file)->read(yield, 0, bytes);
    if (!got) return got.error();
    applied_ = durable_ = LogIndex(number_at<std::uint64_t>(bytes, 0));
    return decode(BytesView(bytes).substr(8));
  }
  Status load(Yield& yield, LogIndex index, machine::Snapshot& from) override {
    const Result<Bytes> state = machine::read_all(yield, from);
    if (!state) return state.error();
    const std::size_t name = state->find('|');
    if (name == Bytes::npos) return Error{Errc::kInvalid, "no counter"};
    applied_ = index;
    return decode(BytesView(*state).substr(name + 1));
  }
  std::optional<LogIndex> durable() const override { return durable_; }
  Status end_batch(Yield& yield, LogIndex applied) override {
    applied_ = applied;
    return write(yield);
  }

  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override {
    if (const Status written = write(yield); !written) return written.error();
    return std::shared_ptr<machine::Capture>(
        std::make_shared<Checkpoint>(writer_ + "|" + encode()));
  }
  std::uint64_t capture_bytes() const override { return 0; }

 private:
  static constexpr const char* kPath = "counter";

  class Checkpoint final : public machine::Capture {
   public:
    explicit Checkpoint(Bytes state) : state_(std::move(state)) {}
    std::uint64_t bytes() const override { return state_.size(); }
    Result<Bytes> read(Yield& /*yield*/, std::uint64_t offset, std::size_t most) override {
      return state_.substr(offset, most);
    }
    bool is_checkpoint() const override { return true; }

   private:
    Bytes state_;
  };

  Status write(Yield& yield) {
    const std::string next = std::string(kPath) + ".tmp";
    static_cast<void>(disk_.remove(yield, next));
    auto file = disk_.open(yield, next, OpenMode::kCreate);
    if (!file) return file.error();
    Bytes bytes;
    append_number(bytes, applied_.value);
    Status done = (*file)->write(yield, 0, bytes + encode());
    if (done) done = (*file)->sync(yield);
    if (done) done = disk_.rename(yield, next, kPath);
    if (done) done = disk_.sync_directory(yield, "");
    if (done) durable_ = applied_;
    return done;
  }

  Disk& disk_;
  std::string writer_;
  LogIndex applied_;
  LogIndex durable_;
};

}  // namespace plumbline::replica::test
