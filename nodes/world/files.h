#pragma once

#include <string_view>

#include "nodes/world/disk.h"

// Sequences of calls of a Disk that several modules need.
namespace plumbline {

// Empty for a name in the node's own directory.
std::string_view parent_of(std::string_view path);

Status remove_if_present(Yield& yield, Disk& disk, std::string_view path);

// Makes the directory unless it is there, and syncs its name. REQUIRES: its parent exists.
Status ensure_directory(Yield& yield, Disk& disk, std::string_view path);

// Replaces any file of this name, and syncs the bytes, but not the name.
Status write_synced_file(Yield& yield, Disk& disk, std::string_view path, BytesView bytes);

}  // namespace plumbline
