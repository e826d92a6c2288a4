#include "scenarios/processes/text_log.h"

#include <cstdio>
#include <ctime>
#include <sstream>

namespace plumbline::harness {

void TextLog::log(std::string_view text) {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  tm utc{};
  char time[64];
  const std::size_t size = std::strftime(time, sizeof time, "%FT%T", ::gmtime_r(&now.tv_sec, &utc));
  std::snprintf(time + size, sizeof time - size, ".%06ldZ ", now.tv_nsec / 1'000);
  std::istringstream lines{std::string(text)};
  std::string stamped;
  for (std::string line; std::getline(lines, line);) stamped += time + line + '\n';
  if (path_.empty()) {
    std::fwrite(stamped.data(), 1, stamped.size(), stderr);
    return;
  }
  if (!file_.is_open()) file_.open(path_, std::ios::app);
  file_ << stamped << std::flush;
}

}  // namespace plumbline::harness
