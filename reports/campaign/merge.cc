#include "reports/campaign/merge.h"

#include <fmt/format.h>

#include "reports/campaign/suite.h"
#include "reports/json_fields.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kDamagedLinesNamed = 5;
// In the place of a trace hash.
constexpr const char* kStopped = "stopped by the machine";

bool is_damaged(const Json& line) {
  if (!line.is_object() || text_in(line, "type").empty()) return true;
  return text_in(line, "type") == "seed" &&
         (!seed_in(line, "seed") || !seed_verdict_named(text_in(line, "verdict")));
}

// Of two records of one run, the one with the worse verdict stays: only one of them may have been
// checked for determinism.
bool is_preferred(const std::string& line, const std::string& other) {
  const auto verdict = [](const std::string& text) {
    return seed_verdict_named(text_in(parsed(text), "verdict"));
  };
  return line != other && std::pair(verdict(line), line) < std::pair(verdict(other), other);
}

}  // namespace

std::string replay_in(const std::string& out, const std::string& command) {
  constexpr std::string_view kReplay = " replay ";
  const std::size_t verb = command.find(kReplay);
  const std::size_t run = command.rfind("/runs/");
  if (verb == std::string::npos || run == std::string::npos || run < verb) return command;
  // The part after the former folder has no character that needs quotes.
  const std::string within = command.substr(run, command.find('\'', run) - run);
  return command.substr(0, verb + kReplay.size()) +
         shell_word(out.substr(0, out.find_last_not_of('/') + 1) + within);
}

std::vector<std::string> LineMerger::add(std::string_view text, const std::string& file_name) {
  std::vector<std::string> problems;
  std::size_t number = 0;
  std::size_t damaged = 0;
  for (const std::string_view line : lines_of(text)) {
    ++number;
    if (line.find_first_not_of(" \t\r") == std::string_view::npos) continue;
    Json json = parsed(std::string(line));
    if (is_damaged(json)) {
      if (++damaged > kDamagedLinesNamed) continue;
      problems.push_back(fmt::format("{}: line {} is damaged and is left out", file_name, number));
      continue;
    }
    if (text_in(json, "type") != "seed") {
      lines_[dumped(json)][""] = dumped(json);
      continue;
    }
    if (json.contains("replay")) json["replay"] = replay_in(out_, text_in(json, "replay"));
    if (member(json, "further_failures").is_array()) {
      for (Json& one : json["further_failures"]) {
        if (one.is_object()) one["replay"] = replay_in(out_, text_in(one, "replay"));
      }
    }
    const bool stopped = text_in(json, "verdict") == look_of(SeedVerdict::kInfrastructure).name;
    std::string& kept = lines_[run_key(json)][stopped ? kStopped : text_in(json, "trace_hash")];
    std::string mine = dumped(json);
    if (kept.empty() || is_preferred(mine, kept)) kept = std::move(mine);
  }
  if (damaged > kDamagedLinesNamed) {
    problems.push_back(fmt::format("{}: {} more lines are damaged and are left out", file_name,
                                   damaged - kDamagedLinesNamed));
  }
  return problems;
}

std::string LineMerger::text() const {
  std::string text;
  for (const auto& [run, by_hash] : lines_) {
    for (const auto& [hash, line] : by_hash) {
      if (hash != kStopped || by_hash.size() == 1) text += line + "\n";
    }
  }
  return text;
}

}  // namespace plumbline::reports
