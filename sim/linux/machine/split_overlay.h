#pragma once

#include <string>

#include "sim/linux/files/disk_roots.h"

// An overlay of a folder of the machine that may have mounts in it.
//
// In a user namespace, Linux refuses such an overlay, because it would reveal what the mounts hide.
// The folder is then *split*. Its lower layer is a skeleton in memory, which has the folders that
// lead to the mounts, and copies of their small files. Each other entry of these is a *part*, with
// a mount of its own: an overlay for a folder, or a read-only mount for what exceeds the limits.
//
// Invariants:
// - A split folder is one DiskRoot, so its files have the same paths on the disk as without mounts.
// - A call that fails only because of the split ends the run, with the name of the mount.
namespace plumbline::supervisor {

// Like mount_overlay(), and notes a split in `root`. Throws Stopped.
void mount_machine_folder(const std::string& folder, DiskRoot& root, const std::string& layers);

bool has_split_folders();

// These two throw Stopped if a split is in the way. Their paths are those of locate().
// After a call that should have changed `path`.
void check_change(const DiskRoots& roots, const std::string& path, long result);
// Before a rename or a link.
void check_move(const DiskRoots& roots, const std::string& from, const std::string& to);

}  // namespace plumbline::supervisor
