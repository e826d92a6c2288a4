#include "scenarios/cli/occasion.h"

#include <fmt/chrono.h>

#include <cstdio>
#include <cstdlib>
#include <ctime>

namespace plumbline::cli {

std::string current_commit() {
  std::string hash;
  if (FILE* git = ::popen("git rev-parse --verify -q HEAD 2>/dev/null", "r"); git != nullptr) {
    char line[80] = {};
    if (std::fgets(line, sizeof(line), git) != nullptr) hash = line;
    ::pclose(git);
  }
  if (!hash.empty()) return hash.substr(0, hash.size() - 1);
  // The container of a CI job may lack git.
  for (const char* name : {"GITHUB_SHA", "CI_COMMIT_SHA"}) {
    if (const char* const value = std::getenv(name)) return value;
  }
  return {};
}

std::string current_date() { return fmt::format("{:%F}", fmt::gmtime(std::time(nullptr))); }

std::string current_time() {
  std::timespec now{};
  std::timespec_get(&now, TIME_UTC);
  return fmt::format("{:%FT%T}.{:06}Z", fmt::gmtime(now.tv_sec), now.tv_nsec / 1'000);
}

}  // namespace plumbline::cli
