#pragma once

#include <istream>
#include <string>
#include <vector>

namespace plumbline {

// Parses the text of /proc/self/cgroup. Returns the folders, relative to "/", that may limit the
// process in one controller, such as "cpu": those of its groups, and of all groups above them.
// For "0::/a/b", these are sys/fs/cgroup/a/b, sys/fs/cgroup/a and sys/fs/cgroup.
std::vector<std::string> parse_control_groups(std::istream& text, const std::string& controller);

}  // namespace plumbline
