#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include "nodes/base/hash.h"
#include "nodes/partition/client/backup.h"
#include "nodes/partition/pipeline/json_fields.h"
#include "nodes/partition/pipeline/operations.h"
#include "nodes/partition/pipeline/stages.h"
#include "nodes/partition/placement/life_cycle.h"
#include "nodes/partition/placement/map.h"
#include "nodes/partition/placement/range.h"
#include "scenarios/stores/model/cores.h"
#include "scenarios/stores/model/engine.h"

namespace plumbline::partition {
namespace {

// R-mkv-16
TEST(PartitionMap, EachKeyHasTheNewestPartitionThatWasLearned) {
  const Bytes keys = "abcdefgh";
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    placement::Map map;
    std::map<char, std::uint64_t> newest;
    for (std::uint64_t i = 0; i < 20; ++i) {
      const std::uint64_t bits = combine(mix(seed), i);
      mkv::Partition one;
      one.set_start(keys.substr(bits % 9, 1));
      one.set_end(keys.substr(bits / 9 % 9, 1));
      one.set_version(1 + bits / 81 % 30);
      map.take(one);
      for (const char key : keys) {
        if (placement::range_of(one).contains({&key, 1}))
          newest[key] = std::max(newest[key], one.version());
        const mkv::Partition* const found = map.find({&key, 1});
        ASSERT_EQ(found == nullptr ? 0 : found->version(), newest[key]) << seed;
      }
    }
  }
}

TEST(Operations, DroppedValuesChangeNoResultAtAnyTime) {
  mkv::Command command;
  pipeline::Rows all;
  pipeline::Rows kept;
  for (const std::uint64_t expires : {3, 7, 0, 1, 9, 5, 2, 8}) {
    mkv::Row row;
    row.set_key(std::to_string(all.size()));
    row.set_value(Bytes(1'000'000, 'v'));
    row.set_expires(expires);
    mkv::Operation& get = *command.add_operations();
    get.set_kind(mkv::Operation::GET);
    get.set_key(row.key());
    all[row.key()] = kept[row.key()] = row;
    pipeline::drop_needless_values(command, kept, {});
  }
  EXPECT_EQ(
      std::ranges::count_if(kept, [](const auto& one) { return !one.second.value().empty(); }), 4);
  for (std::uint64_t time = 0; time < 10; ++time) {
    EXPECT_TRUE(pipeline::evaluate(command, kept, time, {}).reply.SerializeAsString() ==
                pipeline::evaluate(command, all, time, {}).reply.SerializeAsString())
        << time;
  }
}

// R-mkv-26
TEST(LifeCycle, AnIllegalTransitionChangesNothing) {
  mkv::State state = mkv::INIT;
  for (const mkv::State next :
       {mkv::CATCHING_UP, mkv::FOLLOWER, mkv::PRIMARY, mkv::PROXY, mkv::RETIRED}) {
    EXPECT_TRUE(placement::change_state(state, next).ok());
    EXPECT_FALSE(placement::change_state(state, mkv::INIT).ok());
    EXPECT_EQ(state, next);
  }
  for (mkv::State from : {mkv::CATCHING_UP, mkv::PROXY, mkv::RETIRED})
    EXPECT_FALSE(placement::change_state(from, mkv::PRIMARY).ok());
}

// R-mkv-18
TEST(Stages, OtherFieldsKeepTheirBytes) {
  EXPECT_EQ(pipeline::with_field(
                R"( {"p\u0069n":[1,{"a":"}"}],"n": 1.000000000000000000001,"s":"\",","pin":2} )",
                "pin", {}),
            R"({"n": 1.000000000000000000001,"s":"\","})");
  EXPECT_EQ(pipeline::with_field("\xef\xbb\xbf{ }\r\n", "a\"", "b"), R"({"a\"":"b"})");
  for (const char* other : {"", "[{}]", "\"{}\"", "{", "{}x"})
    EXPECT_FALSE(pipeline::with_field(other, "a", {})) << other;
}

TEST(Stages, AWrongListNamesItsCause) {
  const std::map<std::string, std::vector<std::string>> wrong{
      {"did you mean \"sanitizer\"", {"sanitiser:a"}},
      {"before \"apply\"", {"apply", "timestamp"}},
      {"before \"binlog\"", {"binlog", "filter:a"}},
      {"twice", {"binlog", "binlog"}},
      {"binlog:N", {"binlog:0"}},
      {"FIELD=TEXT", {"enricher:a"}},
      {"policy disk", {"log"}}};
  for (const auto& [cause, stages] : wrong) {
    mkv::Shape shape;
    shape.set_policy(mkv::DISK);
    for (const std::string& stage : stages) shape.add_stages(stage);
    const auto made = pipeline::make_stages(shape, pipeline::standard_stages());
    ASSERT_FALSE(made.ok()) << cause;
    EXPECT_NE(made.error().detail.find(cause), std::string::npos) << made.error().detail;
  }
}

// R-mkv-8
TEST(Backup, ABinlogContinuesOverSplitsButNotOverGapsOrMerges) {
  Manifest reached = *parse_manifest(
      to_line(Manifest{.partition = 1, .start = "a\xff", .end = "m", .position = 4}));
  EXPECT_EQ(reached.start, "a\xff");
  mkv::Change change;
  change.set_position(6);
  EXPECT_FALSE(continue_with(reached, to_line(1, change)).ok());
  change.set_position(5);
  EXPECT_FALSE(continue_with(reached, to_line(2, change)).ok());
  for (const char* end : {"x", ""}) {
    change.set_end(end);
    EXPECT_FALSE(continue_with(reached, to_line(1, change)).ok());
  }
  change.set_end("f");
  EXPECT_TRUE(continue_with(reached, to_line(1, change)).ok());
  EXPECT_TRUE(continue_with(reached, to_line(1, change)).ok());
  EXPECT_EQ(reached.end, "f");
  std::string edited = to_line(reached);
  edited[edited.find('5')] = '6';
  EXPECT_FALSE(parse_manifest(edited).ok());
  for (const char* line : {"", "[]", "7", R"({"position":6,"partition":1,"rows":[3]})"})
    EXPECT_FALSE(continue_with(reached, line).ok()) << line;
}

TEST(PartitionModels, SmallScopesAreExhausted) {
  for (const char* name : {"two-phase", "partition"}) {
    const model::Core& core = *model::find_core(name);
    const auto explored =
        model::explore(*core.model(core.small_scopes.front()), {}, [](const model::Progress&) {});
    EXPECT_EQ(explored.end, model::End::kExhausted) << name;
    EXPECT_GT(explored.states, 100U) << name;
  }
}

}  // namespace

}  // namespace plumbline::partition
