#include "nodes/controller/namespaces/machine.h"

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <map>
#include <string>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/controller/namespaces/writer.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::namespaces {
namespace {

using storage::expect_eq;
using storage::expect_ok;

// R-plum-59, R-plum-62
TEST(ControllerMachine, ABatchThatFindsTheDiskFullTakesEffectLaterAndOnce) {
  storage::OneEngine one;
  const auto set_full = [&](bool full) {
    const sim::OutsideScope outside;
    one.simulation.set_disk_faults(storage::kNode, {.full = full});
  };
  const Blob add(encode(Command{.space = "a", .writes = {{.key = "n", .delta = 1}}}));
  const auto sum_of = [](Yield& yield, const Machine& machine) {
    std::string sum;
    expect_ok(machine.show(yield, [&](const Tables& tables) {
      sum = tables.find("a", "n").value_or(Entry()).value.data;
    }));
    return sum;
  };
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    Machine machine(world, "db", nullptr);
    expect_ok(machine.open(yield));
    set_full(true);
    machine.expect(yield, {add, Blob(), add});
    expect_ok(machine.apply(yield, LogIndex(1), add.view()));
    expect_ok(machine.apply(yield, LogIndex(3), add.view()));
    expect_eq(machine.end_batch(yield, LogIndex(3)).error().code == Errc::kNoSpace, true);
    expect_eq(sum_of(yield, machine), "");
    set_full(false);
    expect_ok(machine.end_batch(yield, LogIndex(3)));
    expect_eq(sum_of(yield, machine), "2");
  }));
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    Machine machine(world, "db", nullptr);
    expect_ok(machine.open(yield));
    expect_eq(machine.durable()->value, 3U);
    expect_eq(machine.revision().value, 2U);
    expect_eq(sum_of(yield, machine), "2");
  }));
}

// Describes what a machine announces, or a Writer.
struct Announced final : Follower {
  void begin(const Summary&) override {}
  void follow(const Changes& changes) override {
    for (const Commit& commit : changes.commits) {
      for (const auto& [key, value] : commit.writes) {
        lines.push_back(std::to_string(commit.revision.value) + commit.space + key +
                        (value ? "=" + value->data : ""));
      }
    }
    const Summary& summary = changes.summary;
    for (const Duration time : {summary.clock, summary.next_expiry.value_or(Duration()),
                                summary.oldest_change.value_or(Duration())}) {
      lines.push_back(std::to_string(time.ns));
    }
  }

  std::vector<std::string> lines;
};

// As a group does it. Returns the answers.
std::vector<machine::Answer> apply_batch(Yield& yield, Machine& machine, LogIndex& applied,
                                         const std::vector<Blob>& commands) {
  std::vector<machine::Answer> answers;
  machine.expect(yield, commands);
  for (const Blob& command : commands) {
    applied = applied.next();
    answers.push_back(*machine.apply(yield, applied, command.view()));
  }
  expect_ok(machine.end_batch(yield, applied));
  return answers;
}

Item put_item(std::string key, std::string text) {
  return {.key = std::move(key), .value = Value{Type::kString, std::move(text)}};
}

// Counts the work of the connections of SQLite that are opened while it exists.
struct SqliteWork {
  SqliteWork() { sqlite3_auto_extension(reinterpret_cast<void (*)()>(attach)); }
  ~SqliteWork() { sqlite3_reset_auto_extension(); }

  static int attach(sqlite3* connection, char**, const sqlite3_api_routines*) {
    sqlite3_progress_handler(connection, 1, count, connection);
    return SQLITE_OK;
  }
  static int count(void* connection) {
    ++steps;
    for (const int kind : {SQLITE_DBSTATUS_CACHE_HIT, SQLITE_DBSTATUS_CACHE_MISS}) {
      int read = 0, most = 0;
      sqlite3_db_status(static_cast<sqlite3*>(connection), kind, &read, &most, 1);
      pages += read;
    }
    return 0;
  }

  static inline int steps = 0, pages = 0;
};

TEST(ControllerMachine, PollsAndReadsOfThePastCostWhatTheyReturn) {
  storage::OneEngine one;
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    {
      expect_ok(Machine(world, "first", nullptr).open(yield));
    }  // which sets SQLite up
    const SqliteWork work;
    Machine machine(world, "db", nullptr);
    expect_ok(machine.open(yield));
    LogIndex applied;
    const auto write = [&](const std::string& prefix, int keys, const std::string& value) {
      Command command{.space = "a"};
      for (int i = 0; i < keys; ++i)
        command.writes.push_back(put_item(prefix + std::to_string(i), value));
      apply_batch(yield, machine, applied, {Blob(encode(command))});
    };
    std::string noise;
    while (noise.size() < 500'000) noise += std::to_string(mix(noise.size()));
    write("quiet", 1, "v"), write("busy", 10'000, "v"), write("other", 100, "v"),
        write("long", 1, noise);
    expect_ok(machine.show(yield, [&](const Tables& tables) {
      SqliteWork::steps = 0;
      expect_eq(tables.has_changed("a", names_with("quiet"), Revision(1)), false);
      expect_eq(tables.has_changed("a", names_with("long"), Revision(1)), true);
      expect_eq(tables.has_changed("a", names_with("busy"), Revision(2)), false);
      expect_eq(SqliteWork::steps, std::clamp(SqliteWork::steps, 1, 10'000));
      SqliteWork::pages = 0;
      expect_eq(tables.find_at("a", "long0", Revision(3)).entry.has_value(), false);
      expect_eq(SqliteWork::pages, std::clamp(SqliteWork::pages, 1, 20));
    }));
  }));
}

TEST(ControllerMachine, LongNamesEndABatchAndAreAppliedAlsoBeyondTheirLimit) {
  Command command{.space = std::string(kNameBytesMax, 'n')};
  const auto with_items = [&](std::size_t count) {
    while (command.writes.size() < count) {
      command.writes.push_back(put_item(std::to_string(command.writes.size()), "v"));
    }
    return Blob(encode(command));
  };
  const Blob legal = with_items(1100);
  const Blob excessive = with_items(2049);
  storage::OneEngine one;
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    Machine machine(world, "db", nullptr);
    expect_ok(machine.open(yield));
    expect_eq(machine.refusal(excessive.view()).has_value(), true);
    LogIndex applied(1);
    machine.expect(yield, {legal, legal});
    expect_ok(machine.apply(yield, applied, legal.view()));
    expect_eq(machine.is_batch_full(), true);
    expect_ok(machine.end_batch(yield, applied));
    expect_eq(apply_batch(yield, machine, applied, {excessive})[0].revision.value, 2U);
    expect_ok(machine.show(yield, [&](const Tables& tables) {
      expect_eq(tables.count(command.space, names_with("")), 2049U);
    }));
  }));
}

std::string list_at(const Tables& tables, Revision at) {
  std::string all;
  for (const Entry& entry : tables.list({.space = "a", .at = at}, {1 << 20}).items) {
    all += entry.key + "=" + entry.value.data + " ";
  }
  return all;
}

// Most are puts. Entry 1 opens the session 1, and entry 2 the session 2.
Command draw_command(std::uint64_t index) {
  std::uint64_t bits = index;
  const auto draw = [&](std::uint64_t count) { return (bits = combine(bits, 1)) % count; };
  Command command{.space = "a", .clock = milliseconds(signed_of(index))};
  if (index <= 2) return {.kind = Command::Kind::kOpenSession};
  if (draw(20) == 0) {
    return {.kind = Command::Kind::kTick,
            .clock = command.clock,
            .tick = {.history_age = milliseconds(300), .history_bytes = 1 << 20}};
  }
  for (std::uint64_t items = 1 + draw(3); items > 0; --items) {
    Item& item =
        command.writes.emplace_back(put_item(std::to_string(draw(9)), std::to_string(index)));
    if (draw(30) == 0) item.ttl_ms = signed_of(draw(40));
    if (draw(40) == 0) item.if_exists = true;
    if (draw(40) == 0) item = {.key = item.key};
  }
  if (draw(50) == 0) command.caller = "unknown";
  if (draw(3) == 0) {
    const std::uint64_t first = index / 10 + draw(2);
    command.attempt = {SessionId(1 + draw(2)), Sequence(first + draw(3)), Sequence(first)};
  }
  return command;
}

TEST(ControllerMachine, AnswersAndAnnouncesAsTheWriterAlone) {
  storage::OneEngine one;
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    Announced announced;
    Announced expected;
    Machine machine(world, "db", &announced);
    expect_ok(machine.open(yield));
    const auto database = std::move(*storage::Sqlite::open(world, "alone.db"));
    Writer writer(*database);
    expect_ok(writer.open());
    database->run("BEGIN");
    for (LogIndex applied; applied < LogIndex(1500);) {
      std::vector<Blob> commands;
      std::vector<machine::Answer> answers;
      for (std::uint64_t i = 1; i <= 1 + mix(applied.value) % 4; ++i) {
        commands.emplace_back(encode(draw_command(applied.value + i)));
        answers.push_back(writer.execute(applied.plus(i), draw_command(applied.value + i)));
      }
      expected.follow(writer.save({}));
      expect_eq(apply_batch(yield, machine, applied, commands) == answers, true);
    }
    expect_eq(announced.lines, expected.lines);
    const Revision at(machine.revision().value - 100);
    expect_ok(machine.show(yield, [&](const Tables& tables) {
      expect_eq(tables.position().digest, machine.digest());
      expect_eq(list_at(tables, at), list_at(Tables(*database), at));
    }));
  }));
}

TEST(ControllerMachine, APutIsAnsweredAndReadBeforeItReachesTheDisk) {
  storage::OneEngine one;
  const auto set_full = [&](bool full) {
    const sim::OutsideScope outside;
    one.simulation.set_disk_faults(storage::kNode, {.full = full});
  };
  const auto put = [](const char* key) {
    return Blob(encode(Command{.space = "a", .writes = {put_item(key, "1")}}));
  };
  const auto keys_of = [](Yield& yield, const Machine& machine) {
    std::string all;
    expect_ok(machine.show(
        yield, [&](const Tables& tables) { all = list_at(tables, tables.revision()); }));
    return all;
  };
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    Machine machine(world, "db", nullptr);
    expect_ok(machine.open(yield));
    LogIndex applied;
    apply_batch(yield, machine, applied, {put("a")});
    set_full(true);
    apply_batch(yield, machine, applied, {put("b")});
    expect_eq(keys_of(yield, machine), "a=1 b=1 ");
    // The group learns of the full disk from the next batch.
    machine.expect(yield, {put("c")});
    expect_ok(machine.apply(yield, LogIndex(3), put("c").view()));
    expect_eq(machine.end_batch(yield, LogIndex(3)).error().code == Errc::kNoSpace, true);
    expect_eq(keys_of(yield, machine), "a=1 b=1 ");
    // It cannot free any space, and reads must go on.
    expect_ok(machine.end_batch(yield, LogIndex(3)));
    expect_eq(keys_of(yield, machine), "a=1 b=1 c=1 ");
    set_full(false);
    world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
  }));
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    Machine machine(world, "db", nullptr);
    expect_ok(machine.open(yield));
    expect_eq(machine.durable()->value, 3U);
    expect_eq(keys_of(yield, machine), "a=1 b=1 c=1 ");
  }));
}

// R-plum-63. The revision skips ahead, so that each period of the index has a few changes.
TEST(ControllerHistory, IsFoundAcrossThePeriodsOfItsIndex) {
  storage::OneEngine one;
  EXPECT_TRUE(one.run([&](Yield&, World& world) {
    const auto database = std::move(*storage::Sqlite::open(world, "a.db"));
    Writer writer(*database);
    expect_ok(writer.open());
    std::map<std::string, std::string> state;
    std::map<Revision, std::string> lists;
    std::map<std::string, std::size_t> changes;
    for (std::uint64_t step = 1; step <= 60; ++step) {
      const std::uint64_t revision = (step / 6 + 1) * 65'536 + step % 6 - 3;
      database->run("UPDATE position SET revision=?", {signed_of(revision - 1)});
      expect_ok(writer.open());
      const std::string key = std::to_string(mix(step) % 9);
      const bool deletes = state.erase(key) != 0 && step % 3 != 0;
      if (!deletes) state[key] = std::to_string(step);
      const Item item = deletes ? Item{.key = key} : put_item(key, state[key]);
      writer.execute(LogIndex(step), {.space = "a", .writes = {item}});
      writer.save({});
      ++changes[key];
      std::string& list = lists[Revision(revision)];
      for (const auto& [name, text] : state) list.append(name).append("=").append(text).append(" ");
    }
    const Tables tables(*database);
    for (const auto& [revision, list] : lists) expect_eq(list_at(tables, revision), list);
    for (const auto& [key, count] : changes) {
      expect_eq(tables.versions("a", key, tables.revision(), {1 << 20}).items.size(), count);
    }
    const Replay latest{"a", {Revision(1), 0}, tables.revision(), /*latest_only=*/true};
    expect_eq(tables.changes(latest, {1 << 20}).items.size(), changes.size());
    expect_ok(database->status());
  }));
}

}  // namespace
}  // namespace plumbline::namespaces
