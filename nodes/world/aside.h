#pragma once

#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

namespace plumbline {

// Data that a node cannot use may be the last copy of acknowledged writes. So it is not deleted,
// but stays in this folder of the node until a repair has succeeded.
inline constexpr const char* kAsideDirectory = "aside";

// Durably moves a file or a folder to `aside/<number>-<path, with '-' for '/'>`. The number is
// higher than all others there. A crash leaves all of it in one of the two places. Succeeds if
// there is nothing at `path`. REQUIRES: no other task changes `path` or the folder meanwhile.
Status set_aside(Yield& yield, Disk& disk, const std::string& path);

// Durably adds a copy of these files of `folder` in the same way. The last file may be changed
// afterwards. The others may only be removed, because their copies are hard links.
Status copy_aside(Yield& yield, Disk& disk, const std::string& folder,
                  const std::vector<std::string>& names);

// Durably exchanges what a node has in its folder for the newest file or folder of the same name
// that was set aside. Returns whether there was any. What is replaced gets the prefix "replaced-".
Result<bool> take_back(Yield& yield, Disk& disk);

// Syncs the names in a folder and in all folders below it, so that it can be renamed. Does nothing
// for a file.
Status sync_folders(Yield& yield, Disk& disk, const std::string& path);

// Durably removes all that is in a folder. Does nothing for a file.
Status empty_folder(Yield& yield, Disk& disk, const std::string& path);

// Durably removes a file or a folder in the node's own folder, if it is there.
Status remove_tree(Yield& yield, Disk& disk, const std::string& name);

// Durably removes all that was set aside, if there is anything.
Status remove_set_aside(Yield& yield, Disk& disk);

}  // namespace plumbline
