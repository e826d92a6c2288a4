#include "real/harness/text_log.h"

#include <cstdio>
#include <ctime>
#include <iostream>
#include <sstream>

namespace plumbline::harness {

void TextLog::log(std::string_view text) {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  tm utc{};
  char time[64];
  const std::size_t size = std::strftime(time, sizeof time, "%FT%T", ::gmtime_r(&now.tv_sec, &utc));
  std::snprintf(time + size, sizeof time - size, ".%06ldZ ", now.tv_nsec / 1'000);
  if (!path_.empty() && !file_.is_open()) file_.open(path_, std::ios::app);
  std::ostream& out = path_.empty() ? std::cerr : file_;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) out << time + line + '\n';
  out.flush();
}

}  // namespace plumbline::harness
