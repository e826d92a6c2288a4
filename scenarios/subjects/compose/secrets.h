#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "scenarios/subjects/compose/project.h"

// What Compose gives to services from outside their Compose file, as far as it may be secret. Each
// is NAME=VALUE. A replay gets them from Compose again, so a run records none of them.
namespace plumbline::compose {

// Those of the file .env, which Compose may put into any value.
std::vector<std::string> secrets_beside(const std::filesystem::path& compose_file);
// The variables of the services, and the contents of their secrets. REQUIRES: the entries are not
// completed from their images yet.
std::vector<std::string> secrets_of_services(const std::filesystem::path& compose_file,
                                             const std::vector<Entry>& entries);

}  // namespace plumbline::compose
