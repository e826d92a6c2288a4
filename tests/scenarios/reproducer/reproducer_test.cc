#include "scenarios/subjects/command/reproducer/reproducer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "scenarios/run/temporary_folder.h"
#include "scenarios/subjects/command/crash_points/real_calls.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::reproducer {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using enum sim::FileCall::Kind;

TEST(RealCalls, GlobHasNothingThatTheShellExpands) {
  EXPECT_EQ(crash::glob_of("data/wal/0017.log", "/src"), "$DATA/wal/*.log");
  EXPECT_EQ(crash::glob_of("data/wal/0017.log", "/src", /*is_exact=*/true), "$DATA/wal/0017.log");
  EXPECT_EQ(crash::glob_of("changes/src/db", "/src"), "$HERE/db");
  EXPECT_EQ(crash::glob_of("changes/tmp/db", "/src"), "/tmp/db");
  EXPECT_EQ(crash::glob_of("data/$(id)`x`\"\n|é/${TOKEN}.a/${", "/src"), "$DATA/*id*x*/*.a/*");
}

TEST(RealCalls, CallIsCountedAmongThoseThatItsGlobMatches) {
  const std::vector<sim::FileCall> log = {{kSync, "data/1.log"},
                                          {kSync, "data/old.log"},
                                          {kSync, "data/index"},
                                          {kRename, "data/a/x", "data/a/now"},
                                          {kRename, "data/b/x", "data/b/now"},
                                          {kSync, "data/2.log"}};
  const crash::RealCalls calls(log, "/src");
  EXPECT_EQ(calls.arguments_until(0, 5), R"(3 fsync,fdatasync "$DATA/*.log")");
  EXPECT_EQ(calls.arguments_until(2, 5), R"(1 fsync,fdatasync "$DATA/*.log")");
  EXPECT_EQ(calls.arguments_until(0, 4), R"(2 rename,renameat,renameat2 "now")");
}

TEST(RealCalls, StoreToAMappingAndEndOfASynchronousWriteAreInvisible) {
  const sim::FileCall range{.kind = kSync, .path = "data/db", .file = 1, .is_of_range = true};
  const std::vector<sim::FileCall> log = {
      {kWrite, "data/db", "", 1},
      range,
      {.kind = kWrite, .path = "data/db", .file = 1, .is_mapped = true},
      range};
  const crash::RealCalls calls(log, "/src");
  EXPECT_EQ(calls.last_visible(0), std::nullopt);
  EXPECT_EQ(calls.last_visible(3), 0);
  EXPECT_EQ(calls.arguments_until(0, 3), R"(1 msync "*")");
}

TEST(Needs, InputsAreSortedIntoPackagesTextsAndOthers) {
  const scenarios::TemporaryFolder temporary;
  const std::filesystem::path root = *temporary.path();
  inputs::Inputs read = {{"./missing", inputs::kMissingInput}};
  const auto add = [&](const std::string& name, const std::string& text, bool is_read = true) {
    create_directories((root / name).parent_path());
    ASSERT_TRUE(inputs::write_file(root / name, text));
    if (is_read) read["./" + name] = 2;
  };
  add("work.sh", "echo 1\n");
  add(".env", "PASSWORD=x\n");
  add("store", std::string("ELF\0", 4));
  add("node_modules/@a/db/package.json", R"({"name": "@a/db", "version": "1.2"})");
  add("env/bin/git", "");
  add("env/conda-meta/git.json", R"({"name": "git", "version": "2.5", "files": ["bin/git"]})",
      /*is_read=*/false);
  add("debian/usr/bin/etcd", "");
  add("debian/var/lib/dpkg/info/etcd:amd64.list", "/bin/etcd\n", /*is_read=*/false);
  add("debian/var/lib/dpkg/status", "Package: etcd\nArchitecture: amd64\nVersion: 3.5-1\n",
      /*is_read=*/false);
  const Needs needs = find_needs(read, root, "sh work.sh");
  EXPECT_THAT(needs.packages, ElementsAre("@a/db 1.2", "etcd 3.5-1", "git 2.5"));
  ASSERT_EQ(needs.files.size(), 1U);
  EXPECT_EQ(needs.files[0].path + ": " + needs.files[0].text, "work.sh: echo 1\n");
  EXPECT_THAT(needs.others, ElementsAre("./.env", "./store"));
}

Failure failure_with(std::vector<std::string> variables, std::string sentence) {
  Failure failure{.sentence = std::move(sentence), .steps = {"", "  a\n", "  b\n", "1 sync()\n"}};
  failure.scenario.program = {.command = {"echo 'it'"},
                              .folder = "/src/private",
                              .server = scenarios::ServerSpec(),
                              .variables = std::move(variables)};
  failure.scenario.program->server->check = "test $TOKEN";
  failure.scenario.program->server->crash.emplace();
  return failure;
}

TEST(Reproducer, ScriptHasHarmlessVariablesAndNothingOfTheMachine) {
  const Failure failure =
      failure_with({"HOST_FOLDERS=/var/a /var/b", "MODE=a b", "PATH=/private/bin", "TOKEN=${TOKEN}",
                    "UNNAMED=${UNNAMED}"},
                   "");
  const std::string script = script_of(failure);
  EXPECT_THAT(script, HasSubstr("\nWORK='echo '\\''it'\\'''\n"));
  EXPECT_THAT(script, HasSubstr("\nOTHER_FOLDERS=(/var/a /var/b)\n"));
  EXPECT_THAT(script, HasSubstr("\nexport 'MODE=a b'\n"));
  EXPECT_THAT(script, HasSubstr("\nprintenv TOKEN >/dev/null ||"));
  EXPECT_THAT(script, Not(HasSubstr("UNNAMED")));
  EXPECT_THAT(script + text_of(failure), Not(HasSubstr("/private")));
}

TEST(Reproducer, OutputOfTheCheckStaysTextInBothFiles) {
  const Failure failure = failure_with({}, "it says\nreboot <b>");
  EXPECT_THAT(script_of(failure), HasSubstr("\n#   it says\\x0areboot <b>\n"));
  EXPECT_THAT(text_of(failure), HasSubstr("\n\n    it says\\x0areboot <b>\n"));
}

}  // namespace
}  // namespace plumbline::reproducer
