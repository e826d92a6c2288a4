#pragma once

#include <string>
#include <vector>

#include "scenarios/subjects/compose/project.h"
#include "scenarios/subjects/script/declarations.h"
#include "sim/linux/inputs/folder_view.h"

namespace plumbline::compose {

// Completes each service from its image by Docker's rules, and makes its mounts those of a host.
// `folder` has the Compose file, and is a path of this process. Errors: kInvalid.
Status complete_entries(std::vector<Entry>& entries, const std::string& folder,
                        const inputs::FolderView& view);

// The limits that their health checks ask for, and the spared ones. REQUIRES: they are complete.
harness::Declarations declarations_of(const std::vector<Entry>& entries);

}  // namespace plumbline::compose
