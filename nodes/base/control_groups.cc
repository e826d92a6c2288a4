#include "nodes/base/control_groups.h"

namespace plumbline {

std::vector<std::string> parse_control_groups(std::istream& text, const std::string& controller) {
  std::vector<std::string> folders;
  for (std::string line; std::getline(text, line);) {
    // A line is "hierarchy:controllers:/path", and in version 2 "0::/path".
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(":/", first + 1);
    if (second == std::string::npos) continue;
    const std::string names = line.substr(first + 1, second - first - 1);
    const bool is_named = ("," + names + ",").find("," + controller + ",") != std::string::npos;
    if (!names.empty() && !is_named) continue;
    const std::string top = names.empty() ? "sys/fs/cgroup" : "sys/fs/cgroup/" + names;
    std::string group = line.substr(second + 1);
    for (; group.size() > 1; group.resize(group.rfind('/'))) folders.push_back(top + group);
    folders.push_back(top);
  }
  return folders;
}

}  // namespace plumbline
