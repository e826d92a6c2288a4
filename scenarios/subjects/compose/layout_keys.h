#pragma once

#include <string>

#include "scenarios/subjects/compose/project.h"
#include "scenarios/subjects/compose/values.h"

namespace plumbline::compose {

// Reads a key of a service that sets its mounts, its limits or its files for names. Returns false
// for any other key. Throws as the functions of values.h do.
bool read_layout_key(const Json& project, const Json& service, const std::string& key,
                     Entry& entry);

}  // namespace plumbline::compose
