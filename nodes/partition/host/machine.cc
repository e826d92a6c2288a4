#include "nodes/partition/host/machine.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "nodes/partition/host/batch.h"
#include "nodes/partition/host/image.h"

namespace plumbline::partition {
namespace {

const trace::Probe kImageLoaded{"partition.snapshot_loaded", trace::Probe::Need::kOptional};
constexpr const char* kNoCommand = "no command of a partition, or one of another version";
constexpr std::size_t kBatchBytesMax = 4 << 20;

class PartMachine final : public machine::Machine {
 public:
  PartMachine(std::shared_ptr<Parts> parts, GroupId group)
      : parts_(std::move(parts)), group_(group) {}
  ~PartMachine() override {
    if (loaded_ != nullptr) parts_->drop_loaded(*loaded_);
  }

  Status open(Yield& /*yield*/) override {
    part_ = parts_->find(group_);
    return {};
  }

  Status load(Yield& yield, LogIndex index, machine::Snapshot& from) override {
    Storage& storage = parts_->storage();
    // The snapshot is loaded under new numbers, beside the present rows. A crash before
    // keep_loaded() leaves the former state whole, and the loaded part as garbage.
    const std::uint64_t rows = storage.make_number(kImageNumbers);
    storage.drop_at_restart(image_span(rows));
    Result<mkv::Record> image = load_image(yield, storage, from, rows);
    if (!image) {
      storage.drop(image_span(rows));
      return image.error();
    }
    loaded_ = std::make_unique<mkv::Record>(std::move(*image));
    loaded_->set_applied(index.value);
    return {};
  }

  bool unpacks() const override { return true; }
  Status keep_loaded(Yield& /*yield*/, LogIndex /*index*/) override {
    parts_->keep_loaded(*loaded_);
    return {};
  }
  Status resume_loaded(Yield& /*yield*/, LogIndex index) override {
    parts_->resume_loaded(group_, index);
    return {};
  }

  std::optional<LogIndex> durable() const override { return LogIndex(record().applied()); }

  std::optional<std::string> refusal(BytesView command) const override {
    return decode_command(command) ? std::nullopt : std::optional<std::string>(kNoCommand);
  }

  Result<machine::Answer> apply(Yield& yield, LogIndex index, BytesView bytes) override {
    const std::optional<mkv::Command> command = decode_command(bytes);
    if (!command) return Error{Errc::kInvalid, kNoCommand};
    const Result<mkv::Reply> reply = batch(yield).apply(yield, index, *command);
    if (!reply) return reply.error();
    machine::Answer answer{.revision = revision(), .value = reply->SerializeAsString()};
    batch_bytes_ += bytes.size() + answer.value->size() +
                    pipeline::kOperationBytes * command->operations().size();
    return answer;
  }
  bool is_batch_full() const override { return batch_bytes_ >= kBatchBytesMax; }

  Status end_batch(Yield& yield, LogIndex applied) override {
    batch_bytes_ = 0;
    if (loaded_ != nullptr) {
      if (!parts_->has_group(group_)) return {};
      parts_->world().trace.reached(kImageLoaded);
      part_ = parts_->replace_by_loaded(std::move(*std::exchange(loaded_, nullptr)));
    }
    mkv::Record& next = batch(yield).record();
    // The index is in the same commit as the rows. Otherwise a restart could apply an entry twice.
    next.set_applied(applied.value);
    next.clear_founders();
    const Status committed = batch_->commit(yield);
    if (committed) batch_.reset();
    return committed;
  }

  void read(BytesView /*request*/, Answered done) override { done(machine::Answer{}); }
  Revision revision() const override { return Revision(record().state().position()); }
  std::uint64_t digest() const override { return record().state().digest(); }

  Result<std::shared_ptr<machine::Capture>> capture(Yield& yield) override {
    const std::shared_ptr<const mkv::Record> fixed = part_->record;
    return capture_image(yield, parts_->storage().view(), *fixed);
  }
  std::uint64_t capture_bytes() const override { return 0; }

 private:
  const mkv::Record& record() const {
    if (batch_ != nullptr) return batch_->record();
    if (loaded_ != nullptr) return *loaded_;
    return part_ == nullptr ? mkv::Record::default_instance() : *part_->record;
  }

  Batch& batch(Yield& yield) {
    PLUMB_ASSERT(part_ != nullptr, "a replica that joins begins with a snapshot");
    if (batch_ == nullptr) batch_ = std::make_unique<Batch>(yield, *parts_, part_);
    return *batch_;
  }

  std::shared_ptr<Parts> parts_;
  GroupId group_;
  std::shared_ptr<Part> part_;
  std::unique_ptr<Batch> batch_;
  // The size of the batch's commands and answers, which contain all values that it writes.
  std::size_t batch_bytes_ = 0;
  std::unique_ptr<mkv::Record> loaded_;  // a snapshot beside the state, until it takes over
};

}  // namespace

std::unique_ptr<machine::Machine> make_machine(std::shared_ptr<Parts> parts, GroupId group) {
  return std::make_unique<PartMachine>(std::move(parts), group);
}

}  // namespace plumbline::partition
