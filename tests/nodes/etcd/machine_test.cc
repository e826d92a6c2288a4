// The store as a state machine: what goes into the log, and what comes back from a snapshot.
#include "nodes/etcd/state/machine.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/requests.h"
#include "nodes/etcd/state/disk_machine.h"
#include "nodes/etcd/state/memory_machine.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/map_machine.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using machine::Answer;

Bytes put(const Bytes& key, const Bytes& value) {
  pb::PutRequest request;
  request.set_key(key);
  request.set_value(value);
  request.set_prev_kv(true);
  return encode({Method::kPut, request.SerializeAsString()});
}

Bytes compact(std::int64_t revision) {
  pb::CompactionRequest request;
  request.set_revision(revision);
  return encode({Method::kCompact, request.SerializeAsString()});
}

Bytes of_map(const replica::Command& command) {
  return encode({Method::kMapCommand, replica::encode(command).view()});
}

Bytes some_command() {
  const std::string key(1, *rc::gen::inRange('a', 'f'));
  const auto kind = *rc::gen::inRange(0, 8);
  if (kind == 0) return compact(*rc::gen::inRange(0, 30));
  if (kind == 1) return of_map({.kind = replica::CommandKind::kOpenSession, .idle_entries = 9});
  if (kind < 4) {
    return of_map({.kind = replica::CommandKind::kAppend,
                   .key = key,
                   .value = "+",
                   .session = SessionId(*rc::gen::inRange<std::uint64_t>(0, 9)),
                   .sequence = Sequence(*rc::gen::inRange<std::uint64_t>(1, 4)),
                   .first_unfinished = Sequence(1)});
  }
  return put(key, std::to_string(*rc::gen::inRange(0, 100)));
}

// I11, R-etcd-24, R-raft-25: a machine that was loaded from a snapshot, which another one has
// written while it went on, answers like one that has executed everything.
RC_GTEST_PROP(EtcdMachine, GoesOnAlikeAfterASnapshot, ()) {
  Yield& now = Yield::never();
  const auto commands = *rc::gen::container<std::vector<Bytes>>(rc::gen::exec(some_command));
  const std::size_t at = *rc::gen::inRange<std::size_t>(0, commands.size() + 1);
  MemoryMachine machine;
  const auto apply = [&](MemoryMachine& to, std::size_t i) {
    const Result<Answer> answer = to.apply(now, LogIndex(i + 1), commands[i]);
    RC_ASSERT(answer.ok());
    return *answer;
  };
  for (std::size_t i = 0; i < at; ++i) apply(machine, i);
  const auto capture = *machine.capture(now);
  std::vector<Answer> answers;
  for (std::size_t i = at; i < commands.size(); ++i) answers.push_back(apply(machine, i));
  MemoryMachine loaded;
  RC_ASSERT(loaded.load(now, LogIndex(at), *capture).ok());
  for (std::size_t i = at; i < commands.size(); ++i) {
    RC_ASSERT(apply(loaded, i) == answers[i - at]);
  }
  RC_ASSERT(loaded.digest() == machine.digest());
  RC_ASSERT(loaded.revision() == machine.revision());
}

// Commands in batches of three, whose answers and digests are those of a machine in memory.
class Log {
 public:
  explicit Log(std::vector<Bytes> commands) {
    MemoryMachine machine;
    for (Bytes& command : commands) {
      auto answer = machine.apply(Yield::never(), LogIndex(entries_.size() + 1), command);
      RC_ASSERT(answer.ok());
      entries_.push_back({std::move(command), std::move(*answer), machine.digest()});
    }
  }
  // Executes what follows the last entry that the machine has kept.
  void apply_rest(Yield& yield, DiskMachine& machine, std::size_t until) const {
    for (std::size_t at = machine.durable()->value; at < until; ++at) {
      if (at % 3 == 0) machine.expect(yield, commands(at, std::min(at + 3, until)));
      const auto answer = machine.apply(yield, LogIndex(at + 1), entries_[at].command);
      if (!storage::expect_ok(answer)) return;
      storage::expect_eq(*answer == entries_[at].answer, true);
      storage::expect_eq(machine.digest(), entries_[at].digest);
      if (at % 3 == 2 || at + 1 == until) {
        storage::expect_ok(machine.end_batch(yield, LogIndex(at + 1)));
      }
    }
  }

 private:
  std::vector<Blob> commands(std::size_t from, std::size_t until) const {
    std::vector<Blob> commands;
    for (; from < until; ++from) commands.emplace_back(entries_[from].command);
    return commands;
  }

  struct Entry {
    Bytes command;
    Answer answer;
    std::uint64_t digest;
  };
  std::vector<Entry> entries_;
};

// I11, R-raft-22, R-raft-25: also after a loss of power, and from a checkpoint.
RC_GTEST_PROP(EtcdMachine, AnswersAlikeOnADisk, ()) {
  auto commands = *rc::gen::container<std::vector<Bytes>>(rc::gen::exec(some_command));
  const std::size_t size = commands.size();
  const std::size_t kept = *rc::gen::inRange<std::size_t>(0, size + 1);
  const std::size_t lost = *rc::gen::inRange<std::size_t>(kept, size + 1);
  const Log log(std::move(commands));
  storage::OneEngine one;
  RC_ASSERT(one.run([&](Yield& yield, World& world) {
    DiskMachine machine(world, "kv", storage::kSmall);
    storage::expect_ok(machine.open(yield));
    log.apply_rest(yield, machine, kept);
    storage::expect_ok(machine.capture(yield));
    log.apply_rest(yield, machine, lost);
  }));
  one.simulation.power_loss(storage::kNode);
  RC_ASSERT(one.run([&](Yield& yield, World& world) {
    DiskMachine machine(world, "kv", storage::kSmall);
    storage::expect_ok(machine.open(yield));
    storage::expect_eq(machine.durable()->value >= kept, true);
    log.apply_rest(yield, machine, lost);
    const auto checkpoint = machine.capture(yield);
    if (!storage::expect_ok(checkpoint)) return;
    DiskMachine loaded(world, "other", storage::kSmall);
    storage::expect_ok(loaded.load(yield, LogIndex(lost), **checkpoint));
    log.apply_rest(yield, machine, size);
    log.apply_rest(yield, loaded, size);
  }));
}

// Two kinds of machine in one group must not differ in silence.
TEST(EtcdMachine, DoesNotUnderstandAMapsCommandsNorItsSnapshots) {
  Yield& now = Yield::never();
  MemoryMachine machine;
  const Blob command = replica::encode(replica::Command{.key = "k", .value = "v"});
  EXPECT_EQ(machine.refusal(command.view()),
            "no command of an MVCC store, or one of a later version");
  EXPECT_EQ(machine.apply(now, LogIndex(1), command.view()).error().code, Errc::kInvalid);
  replica::MapMachine map;
  ASSERT_TRUE(map.apply(now, LogIndex(1), command.view()).ok());
  EXPECT_EQ(machine.load(now, LogIndex(1), **map.capture(now)).error().code, Errc::kInvalid);
  EXPECT_FALSE(map.apply(now, LogIndex(2), put("k", "v")).ok());
}

}  // namespace
}  // namespace plumbline::etcd
