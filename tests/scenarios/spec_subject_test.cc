#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/subject.h"

namespace plumbline::scenarios {
namespace {

Result<Scenario> scenario_with_members(const std::string& members) {
  return parse_scenario(R"({"name": "a", "workloads": [{"kind": "set"}])" + members + "}",
                        "a.json");
}

TEST(Subjects, FollowFromTheKeysOfAFileAndSurviveWritingIt) {
  const auto with = [](const std::string& system, const std::string& keys) {
    return R"(, "system": ")" + system + R"(", "program": {"command": ["x"])" + keys + "}";
  };
  const std::pair<std::string, const Subject*> cases[] = {
      {"", &kStoreSubject},
      {with("program", ""), &kMaelstromSubject},
      {with("server", R"(, "server": {})"), &kScriptSubject},
      {with("mvcc", R"(, "server": {})"), &kScriptSubject},
      {with("mvcc", R"(, "server": {"launch": true})"), &kLaunchSubject},
      {with("server", R"(, "server": {"compose": true})"), &kComposeSubject},
      {with("command", R"(, "server": {})"), &kCommandSubject}};
  for (const auto& [members, subject] : cases) {
    const Result<Scenario> read = scenario_with_members(members);
    ASSERT_TRUE(read) << read.error().detail;
    EXPECT_EQ(&read->subject(), subject) << members;
    const Result<Scenario> again = parse_scenario(to_json(*read), "a.json");
    ASSERT_TRUE(again) << again.error().detail;
    EXPECT_EQ(&again->subject(), subject) << members;
  }
}

TEST(Subjects, NumberTheirNodesFromOneExceptForMaelstrom) {
  Scenario scenario;
  EXPECT_EQ(scenario.node_name(1), "n1");
  scenario.program.emplace();
  EXPECT_EQ(scenario.node_name(1), "n0");
  scenario.program->server.emplace();
  EXPECT_EQ(scenario.node_name(1), "n1");
}

TEST(Subjects, HaveEmptySettingsWithoutHosts) {
  Scenario scenario;
  EXPECT_EQ(scenario.on_hosts(), ServerSpec());
  scenario.program.emplace();
  EXPECT_EQ(scenario.on_hosts(), ServerSpec());
  scenario.program->server = {.spared = {2}};
  EXPECT_EQ(&scenario.on_hosts(), &*scenario.program->server);
}

TEST(Subjects, TakeOnlyTheWholeNamesOfTheirOptions) {
  EXPECT_TRUE(kCommandSubject.takes("--time"));
  EXPECT_TRUE(kLaunchSubject.takes("--file-system"));
  EXPECT_FALSE(kCommandSubject.takes("--fault"));
  EXPECT_FALSE(kComposeSubject.takes("--level"));
  EXPECT_FALSE(kStoreSubject.takes("--nodes"));
}

}  // namespace
}  // namespace plumbline::scenarios
