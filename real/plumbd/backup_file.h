#pragma once

#include <memory>
#include <string>

#include "nodes/machine/machine.h"
#include "real/plumbd/stores/settings.h"

namespace plumbline::process {

// The file of --restore. `source` is what makes such a file. Errors: kInvalid, with one line for
// the operator.
Result<std::shared_ptr<machine::Snapshot>> open_backup(const std::string& path, const char* source);

// Whether --restore was only left in the command: its file is gone, and the directory has the store
// that a restore has begun. Logs a warning then.
bool is_left_over(const std::string& path, const std::string& data);

// For --restore of a store that begins with one member. Errors: the same; that of `settings`.
Result<ReplicaSettings> with_backup_for_one(Result<ReplicaSettings> settings,
                                            const std::optional<std::string>& path);

// The kind of store that the file names in its first line. Empty: it names none.
std::string store_of_backup(const std::string& path);

}  // namespace plumbline::process
