#pragma once

#include <map>
#include <optional>
#include <string>

#include "sim/supervisor/traced/host.h"

namespace plumbline::programs::supervisor {

// For each folder of a host that stands for a part of its simulated disk, the path of that part.
// Both end with a slash, but the disk's root is empty.
using DiskRoots = std::map<std::string, std::string>;

// Gives a server an empty disk with its $TMPDIR, and its own view of HOST_FOLDERS, /tmp and
// /var/tmp. Each host can only read the disks of the others. Throws Stopped.
DiskRoots mount_disk(const Host& host);
std::optional<std::string> disk_path_of(const DiskRoots& roots, const std::string& real_path);
std::string real_path_of(const DiskRoots& roots, const std::string& disk_path);
// Throws Stopped with errno unless `is_done`.
void require_of_machine(bool is_done, const std::string& action);

}  // namespace plumbline::programs::supervisor
