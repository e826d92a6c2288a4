// The fiber and the file of a snapshot that is being received.

#include "nodes/replica/snapshot_inbox.h"

#include <gtest/gtest.h>

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/replica/recovery.h"
#include "tests/nodes/replica/cluster.h"
#include "tests/nodes/replica/counter.h"

namespace plumbline::replica::test {
namespace {

class CountedFile final : public File {
 public:
  CountedFile(std::unique_ptr<File> file, int& open) : file_(std::move(file)), open_(open) {
    ++open_;
  }
  ~CountedFile() override { --open_; }

  Result<std::size_t> read(Yield& yield, std::uint64_t offset, std::span<char> into) override {
    return file_->read(yield, offset, into);
  }
  Status write(Yield& yield, std::uint64_t offset, BytesView bytes) override {
    return file_->write(yield, offset, bytes);
  }
  Status sync(Yield& yield) override { return file_->sync(yield); }
  Status allocate(Yield& yield, std::uint64_t size) override {
    return file_->allocate(yield, size);
  }
  Status truncate(Yield& yield, std::uint64_t size) override {
    return file_->truncate(yield, size);
  }
  Result<std::uint64_t> size(Yield& yield) override { return file_->size(yield); }

 private:
  std::unique_ptr<File> file_;
  int& open_;
};

// A removed file takes its room of a real disk as long as it is open.
class CountingDisk final : public Disk {
 public:
  explicit CountingDisk(Disk& disk) : disk_(disk) {}

  Result<std::unique_ptr<File>> open(Yield& yield, std::string_view path, OpenMode mode) override {
    Result<std::unique_ptr<File>> file = disk_.open(yield, path, mode);
    if (!file) return file;
    return std::unique_ptr<File>(std::make_unique<CountedFile>(std::move(*file), files_open));
  }
  Status remove(Yield& yield, std::string_view path) override { return disk_.remove(yield, path); }
  Status rename(Yield& yield, std::string_view from, std::string_view to) override {
    return disk_.rename(yield, from, to);
  }
  Status make_directory(Yield& yield, std::string_view path) override {
    return disk_.make_directory(yield, path);
  }
  Status sync_directory(Yield& yield, std::string_view path) override {
    return disk_.sync_directory(yield, path);
  }
  Result<std::vector<std::string>> list(Yield& yield, std::string_view path) override {
    return disk_.list(yield, path);
  }

  int files_open = 0;

 private:
  Disk& disk_;
};

// A half of a snapshot of 20 bytes.
SnapshotChunk half(std::uint64_t offset) {
  const raft::Configuration members{.voters = {ReplicaId(1), ReplicaId(2)},
                                    .next_id = ReplicaId(3)};
  raft::Message message;
  message.kind = raft::MessageKind::kSnapshot;
  message.entries.push_back(
      raft::Entry{Term(1), raft::EntryKind::kConfiguration, raft::encode(members)});
  return {.from = ReplicaId(1),
          .to = ReplicaId(2),
          .term = Term(1),
          .transfer = 1,
          .content = {.index = LogIndex(7), .term = Term(1), .digest = 7, .bytes = 20},
          .offset = offset,
          .bytes = Bytes(10, 'x'),
          .message = message};
}

struct Told {
  std::vector<std::uint64_t> received;  // the sender
  int delivered = 0;                    // the core
};

SnapshotInbox::Ports ports_to(Told& told) {
  SnapshotInbox::Ports ports;
  ports.send = [&told](const SnapshotAck& ack) { told.received.push_back(ack.received); };
  ports.has = [](LogIndex) { return false; };
  ports.term = [] { return Term(1); };
  ports.load = [](Yield&, log::SnapshotId) { return Status(); };
  ports.deliver = [&told](const raft::Message&) { ++told.delivered; };
  ports.no_space = [] { ADD_FAILURE() << "there is space"; };
  ports.failed = [](const Error& error) { ADD_FAILURE() << error.message(); };
  return ports;
}

TEST(SnapshotInbox, ClosesItsFileWhenThatWasRemovedAndBeginsAgain) {
  Told told;
  const auto receive = [&](Yield& yield, World& world) {
    CountingDisk disk(world.disk);
    log::SnapshotStore store(disk, world.trace, "snapshots", {});
    EXPECT_TRUE(store.open(yield));
    SnapshotInbox inbox(world, store, ReplicaId(2), ports_to(told));
    const auto settle = [&] {
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(200));
    };
    inbox.arrived(half(0));
    settle();
    EXPECT_EQ(disk.files_open, 1);
    EXPECT_TRUE(store.remove_partial(yield));
    inbox.partial_removed();
    settle();
    EXPECT_EQ(disk.files_open, 0);
    for (const std::uint64_t offset : {10, 0, 10}) inbox.arrived(half(offset));
    settle();
    EXPECT_EQ(disk.files_open, 0);
    EXPECT_TRUE(store.verify(yield, {LogIndex(7), Term(1)}));
  };
  Cluster cluster({.nodes = 1});
  cluster.run_client(receive);
  EXPECT_EQ(told.received, (std::vector<std::uint64_t>{10, 0, 10, 20}));
  EXPECT_EQ(told.delivered, 1);
}

// A large state takes longer to be read back than its sender waits without an answer.
TEST(SnapshotInbox, NeedsNoRepeatOfAChunkThatHasOvertakenAnother) {
  Told told;
  Cluster({.nodes = 1}).run_client([&](Yield& yield, World& world) {
    log::SnapshotStore store(world.disk, world.trace, "snapshots", {});
    EXPECT_TRUE(store.open(yield));
    SnapshotInbox inbox(world, store, ReplicaId(2), ports_to(told));
    SnapshotChunk of_other = half(10);
    of_other.content.digest = 8;
    for (const SnapshotChunk& chunk : {of_other, half(10), half(0)}) inbox.arrived(chunk);
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    EXPECT_TRUE(store.verify(yield, {LogIndex(7), Term(1)}));
  });
  EXPECT_EQ(told.received, (std::vector<std::uint64_t>{0, 0, 10, 20}));
  EXPECT_EQ(told.delivered, 1);
}

TEST(SnapshotInbox, AnswersAtOnceWhileItMakesTheWholeDurable) {
  using Received = std::vector<std::uint64_t>;
  Told told;
  const auto receive = [&](Yield& yield, World& world) {
    log::SnapshotStore store(world.disk, world.trace, "snapshots", {});
    EXPECT_TRUE(store.open(yield));
    SnapshotInbox::Ports ports = ports_to(told);
    ports.load = [&world](Yield& loading, log::SnapshotId) {
      world.tasks.sleep_until(loading, world.clock.now() + seconds(10));
      return Status();
    };
    SnapshotInbox inbox(world, store, ReplicaId(2), std::move(ports));
    const auto pass = [&](Duration time) {
      world.tasks.sleep_until(yield, world.clock.now() + time);
    };
    for (const std::uint64_t offset : {0, 10}) inbox.arrived(half(offset));
    pass(seconds(5));
    EXPECT_EQ(told.received, (Received{10}));
    inbox.arrived(half(10));
    EXPECT_EQ(told.received, (Received{10, 20}));
    EXPECT_EQ(told.delivered, 0) << "it is not durable yet";
    pass(seconds(10));
    EXPECT_EQ(told.received, (Received{10, 20, 20}));
    EXPECT_EQ(told.delivered, 1);
  };
  Cluster cluster({.nodes = 1});
  cluster.run_client(receive);
}

class FailsToLoad final : public Counter {
 public:
  explicit FailsToLoad(Errc code) : code_(code) {}
  Status load(Yield& /*yield*/, LogIndex /*index*/, machine::Snapshot& /*from*/) override {
    return Error{code_, "its own file"};
  }

 private:
  Errc code_;
};

std::string reaction_to_failed_load(Errc code) {
  Told told;
  std::string reaction = "refuses";
  Cluster cluster({.nodes = 1});
  cluster.run_client([&](Yield& yield, World& world) {
    log::SnapshotStore store(world.disk, world.trace, "snapshots", {});
    EXPECT_TRUE(store.open(yield));
    SnapshotInbox::Ports ports = ports_to(told);
    ports.load = [&](Yield& loading, log::SnapshotId id) {
      const auto make = [code] { return std::make_unique<FailsToLoad>(code); };
      return Status(load_machine(loading, store, id, make).error());
    };
    ports.no_space = [&] { reaction = "frees space"; };
    ports.failed = [&](const Error&) { reaction = "halts"; };
    SnapshotInbox inbox(world, store, ReplicaId(2), std::move(ports));
    for (const std::uint64_t offset : {0, 10}) inbox.arrived(half(offset));
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
  });
  EXPECT_EQ(told.delivered, 0);
  return reaction;
}

TEST(SnapshotInbox, DoesNotBlameTheSnapshotForTheDiskOfItsMachine) {
  EXPECT_EQ(reaction_to_failed_load(Errc::kNoSpace), "frees space");
  EXPECT_EQ(reaction_to_failed_load(Errc::kIo), "halts");
  EXPECT_EQ(reaction_to_failed_load(Errc::kCorrupt), "refuses");
}

}  // namespace
}  // namespace plumbline::replica::test
