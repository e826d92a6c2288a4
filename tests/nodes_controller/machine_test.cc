#include "nodes/namespaces/machine.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/nodes_storage/one_engine.h"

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

}  // namespace
}  // namespace plumbline::namespaces
