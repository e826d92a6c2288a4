#include "scenarios/subjects/script/simulated/command_reasons.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <ranges>
#include <sstream>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "reports/text.h"
#include "scenarios/run/identity.h"
#include "scenarios/subjects/common/failures/message.h"
#include "sim/linux/hosts/recall.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/variables.h"
#include "sim/simulated_code.h"

namespace plumbline::servers {
namespace {

constexpr std::size_t kTestMessageBytesMax = 10'000;
constexpr std::size_t kTestMessageLettersMax = 200;
constexpr std::uintmax_t kCommandReportBytesMax = 64 << 20;

std::string folder_of_reports(const std::string& log) {
  return "/dev/shm/test-reports-" + hex16(hash_bytes(log));
}

// In the order of their names.
std::vector<std::string> texts_in(const std::string& folder) {
  std::map<std::string, std::string> files;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder, error)) {
    if (!std::filesystem::is_regular_file(entry.symlink_status(error))) continue;
    std::string& text = files[entry.path().filename()];
    text.resize(std::min(entry.file_size(error), kCommandReportBytesMax));
    std::ifstream(entry.path(), std::ios::binary).read(text.data(), std::ssize(text));
  }
  return std::ranges::to<std::vector>(std::views::values(files));
}

}  // namespace

std::string cause_of(const test_results::FailedTest& test) {
  return scenarios::bounded_word(reports::plain(inputs::masked(test.name)));
}

std::string sentence_of(const test_results::FailedTest& test) {
  std::istringstream words(inputs::masked(test.message).substr(0, kTestMessageBytesMax));
  std::string message;
  for (std::string word; words >> word;) {
    const bool repeats_place = message.empty() && !test.place.empty() && word.ends_with(test.place);
    if (!repeats_place) message += (message.empty() ? ": " : " ") + word;
  }
  const auto shown = [](const std::string& text) {
    return reports::plain(reports::shortened(text, kTestMessageLettersMax));
  };
  return shown(inputs::masked(test.name)) + " fails" +
         (test.place.empty() ? "" : " at " + shown(inputs::masked(test.place))) + shown(message);
}

void ask_for_reports(const std::string& log, const std::vector<std::string>& inherited,
                     harness::ChildOptions& program) {
  const std::vector<std::string> given = program.inherits_environment
                                             ? inputs::overridden(inherited, program.environment)
                                             : program.environment;
  for (std::string& one : test_results::variables_for_reports(folder_of_reports(log), given)) {
    std::erase_if(program.environment, [&](const std::string& old) {
      return inputs::name_of_variable(old) == inputs::name_of_variable(one);
    });
    program.environment.push_back(std::move(one));
  }
}

std::vector<CommandReason> reasons_of(const HostCommands& commands, NodeId host,
                                      const std::string& log, const harness::ProcessEnd& end) {
  const sim::OutsideScope outside;
  const auto found = commands.logs().find(log);
  const std::string_view output =
      found == commands.logs().end() ? std::string_view() : found->second;
  std::vector<test_results::FailedTest> tests = test_results::read_tap(output);
  const auto read = [&](const hosts::RootOf& root_of) {
    return texts_in(root_of(host) + folder_of_reports(log));
  };
  for (const std::string& text : hosts::recall(commands.hosts(), log, read))
    std::ranges::move(test_results::read_report(text), std::back_inserter(tests));
  std::vector<CommandReason> reasons;
  for (const test_results::FailedTest& test : tests)
    reasons.push_back({cause_of(test), sentence_of(test)});
  const auto crash = commands.crashes().find(log);
  if (crash != commands.crashes().end() && !crash->second.cause.empty()) {
    reasons.push_back({reports::plain(frames::fingerprint_of(crash->second)) + " " +
                       programs::abort_message_in(output)});
  } else if (end.by_signal) {
    reasons.push_back({"signal " + std::to_string(end.code)});
  } else if (reasons.empty() && end.code != 0) {
    reasons.push_back({programs::reason_of(end.code, output)});
  }
  return reasons;
}

}  // namespace plumbline::servers
