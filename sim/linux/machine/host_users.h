#pragma once

#include <string>
#include <vector>

#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {

struct HostUser {
  ThreadSettings settings;  // with its ids and groups
  std::string home;
};

// Finds USER[:GROUP] in /etc/passwd and /etc/group of the present root, as Docker does: a number
// needs no entry there, and a named group replaces all but the further ones. Throws Stopped.
HostUser find_host_user(const std::string& user, const std::vector<std::string>& further_groups);

}  // namespace plumbline::supervisor
