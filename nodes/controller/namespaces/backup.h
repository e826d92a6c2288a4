#pragma once

#include <string>

#include "nodes/machine/machine.h"
#include "nodes/world/world.h"

namespace plumbline::namespaces {

// Makes a file from Machine::back_up() the database in `root`, as the state after entry `applied`
// of a new log. It keeps keys, TTLs and tokens. Blocks the thread for the disk.
//
// Returns the revision of the store and of all its keys; see nodes/base/restored_revision.h.
//
// Errors: kInvalid, with the reason for people, when the backup cannot be used; those of the disk.
Result<Revision> load_backup(World& world, const std::string& root, machine::Snapshot& backup,
                             LogIndex applied);

}  // namespace plumbline::namespaces
