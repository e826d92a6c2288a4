#pragma once

#include <memory>
#include <string>
#include <vector>

#include "nodes/machine/machine.h"
#include "nodes/storage/sqlite_store.h"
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

// The same for a recovery, with the database that `store` has opened or loaded. It first executes
// `commands`: one for each entry after those that the database has, and empty if the entry is no
// command. After an error or a crash, the call can be repeated with the remaining commands.
Status renew_database(Yield& yield, World& world, std::shared_ptr<storage::SqliteStore> store,
                      std::vector<Blob> commands, LogIndex applied);

}  // namespace plumbline::namespaces
