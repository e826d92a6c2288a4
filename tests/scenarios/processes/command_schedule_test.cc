#include "scenarios/subjects/script/command_schedule.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace plumbline::harness {
namespace {

// A template is a word with a letter for each command. Upper case marks the drivers.
std::vector<CommandKind> kinds_of_letters(const std::string& letters) {
  using enum CommandKind;
  const std::map<char, CommandKind> meanings = {
      {'1', kFirst},   {'P', kParallel},   {'S', kSerial}, {'O', kSingleton},
      {'a', kAnytime}, {'e', kEventually}, {'f', kFinally}};
  std::vector<CommandKind> kinds;
  for (const char letter : letters) kinds.push_back(meanings.at(letter));
  return kinds;
}

// One run of a script. "+0" starts command 0, "-0" ends it, and "x0" kills it. "?" asks which
// commands may start, "end" asks for the ending, and "late" does so when that is overdue.
// Returns the answers, or nothing if this run does not allow one of the starts.
std::string answers_of_run(const std::string& letters, const std::string& script, std::size_t width,
                           std::uint64_t bits) {
  CommandSchedule schedule(kinds_of_letters(letters), width, bits);
  const auto may_start = [&](std::size_t command) {
    return schedule.choose(0, [&](std::size_t one) { return one == command; }).has_value();
  };
  std::string answers;
  std::istringstream words(script);
  for (std::string word; words >> word;) {
    if (word == "?") {
      answers += "[";
      for (std::size_t one = 0; one < letters.size(); ++one)
        answers += may_start(one) ? std::to_string(one) : "";
      answers += "]";
    } else if (word == "end" || word == "late") {
      const CommandSchedule::Ending ending = schedule.ending(word == "late");
      const std::string steps[] = {"wait", "kill", std::to_string(ending.command), "nothing"};
      answers += "(" + steps[static_cast<int>(ending.step)] + ")";
    } else if (const std::size_t command = std::stoul(word.substr(1)); word[0] != '+') {
      schedule.note_end(command, word[0] == 'x');
    } else {
      if (!may_start(command)) return "";
      schedule.note_start(command);
    }
  }
  return answers;
}

using Answers = std::set<std::string>;

Answers play_commands(const std::string& letters, const std::string& script,
                      std::size_t width = 8) {
  Answers all;
  for (std::uint64_t bits = 0; bits < 200; ++bits)
    all.insert(answers_of_run(letters, script, width, bits));
  all.erase("");
  return all;
}

TEST(CommandSchedule, EachRunHasExactlyOneFirstCommand) {
  std::set<std::size_t> chosen;
  for (std::uint64_t bits = 0; bits < 50; ++bits)
    chosen.insert(CommandSchedule(kinds_of_letters("1P1"), 8, bits).first().value());
  EXPECT_EQ(chosen, (std::set<std::size_t>{0, 2}));
  EXPECT_FALSE(CommandSchedule(kinds_of_letters("Pa"), 8, 0).first());
  EXPECT_EQ(play_commands("1Pef", "?"), Answers{"[1]"});
}

TEST(CommandSchedule, ParallelDriversRunBesideTheirCopiesButNotBesideASerialOne) {
  EXPECT_EQ(play_commands("PPSa", "+0 ? +0 +1 -0 -0 ? -1 ?"), Answers{"[013][013][0123]"});
}

TEST(CommandSchedule, ASerialDriverRunsOnlyBesideAnytimeCommands) {
  EXPECT_EQ(play_commands("PSSa", "+1 ? +3 ? -1 ?"), (Answers{"[3][][012]", "[3][][12]"}));
}

TEST(CommandSchedule, ASingletonRunsOnceAsTheOnlyDriverOfItsRun) {
  EXPECT_EQ(play_commands("OOPa", "?"), (Answers{"[03]", "[13]", "[23]"}));
  EXPECT_EQ(play_commands("OOPa", "+1 ? -1 ?"), Answers{"[3][3]"});
}

TEST(CommandSchedule, CommandsWithoutAnEndLeaveAPlaceForTheOtherSort) {
  EXPECT_EQ(play_commands("Pa", "+0 +0 ? +1 ?", 3), Answers{"[1][]"});
  EXPECT_EQ(play_commands("Paaa", "+1 +2 ?", 3), Answers{"[0]"});
  EXPECT_EQ(play_commands("P", "+0 +0 ? +0 ?", 3), Answers{"[0][]"});
  EXPECT_EQ(play_commands("Pa", "? +0 ?", 1), Answers{"[01][]"});
}

TEST(CommandSchedule, EventuallyNeedsADriverAndKillsWhatRuns) {
  EXPECT_EQ(play_commands("Pae", "end +1 end +0 end x0 x1 end"),
            Answers{"(nothing)(wait)(kill)(2)"});
  EXPECT_EQ(play_commands("e", "end"), Answers{"(0)"});
}

TEST(CommandSchedule, FinallyNeedsEachCommandToEndByItself) {
  EXPECT_EQ(play_commands("Pf", "+0 end late -0 end"), Answers{"(wait)(wait)(1)"});
  EXPECT_EQ(play_commands("Pf", "+0 x0 end"), Answers{"(nothing)"});
}

TEST(CommandSchedule, EventuallyTakesOverIfFinallyCannotRun) {
  EXPECT_EQ(play_commands("Pef", "+0 -0 end"), (Answers{"(1)", "(2)"}));
  EXPECT_EQ(play_commands("Pef", "+0 end late x0 late"),
            (Answers{"(wait)(kill)(1)", "(kill)(kill)(1)"}));
}

}  // namespace
}  // namespace plumbline::harness
