#pragma once

#include <string>

#include "sim/linux/files/disk_roots.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {

// Gives a server an empty disk with its $TMPDIR, and all that its layout has. Without an image, it
// gets its own view of HOST_FOLDERS, /tmp and /var/tmp. Each host can only read the disks of the
// others. Throws Stopped.
DiskRoots mount_disk(const Host& host);
// Shows the lower folder of `root` at `folder`, with the changes below `layers`. One that is not
// open counts as empty. Returns false, with errno, if Linux refuses.
bool mount_overlay(const std::string& folder, DiskRoot& root, const std::string& layers);
// Throws Stopped with errno unless `is_done`.
void require_of_machine(bool is_done, const std::string& action);

}  // namespace plumbline::supervisor
