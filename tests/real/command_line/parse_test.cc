#include "real/command_line/parse.h"

#include <gtest/gtest.h>

#include <array>
#include <string>

namespace plumbline {
namespace {

TEST(ParseArguments, KeepsTheFormatterAndTheCallbackOfItsCaller) {
  CLI::App app;
  int calls = 0;
  app.parse_complete_callback([&] { ++calls; });
  app.formatter_fn([](const CLI::App*, const std::string&, CLI::AppFormatMode) { return "own"; });
  const std::array words = {"program"};
  EXPECT_FALSE(parse_arguments(app, 1, words.data()));
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(app.help(), "own");
}

}  // namespace
}  // namespace plumbline
