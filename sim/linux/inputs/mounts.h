#pragma once

#include <string>
#include <vector>

#include "nodes/base/result.h"

// The mounts of this process, and a read-only view for the programs that nothing traces.
namespace plumbline::inputs {

// The mount points inside of `folder`, which is absolute and has no symbolic links.
std::vector<std::string> mounts_below(const std::string& folder);

// The real path of an entry of HOST_FOLDERS. Errors: kInvalid.
Result<std::string> resolve_host_folder(const std::string& folder);

// Enters a new user namespace, and the others that `flags` of unshare() name. The user and the
// group of this process have these ids there. Returns false, with errno, if that is forbidden.
bool enter_user_namespace(int flags, unsigned user, unsigned group);
// Gives this process a private copy of its mounts, for which it needs no root. It keeps its user
// and its group. Returns false, with errno, if that is forbidden. REQUIRES: it has one thread.
bool enter_own_mounts();

// Whether this machine allows make_files_read_only(). The first call tries it in a child process.
bool can_make_files_read_only();
// Keeps this process and its children from changing any file, except below the folder `writable`
// if that is not empty. A change fails with EROFS. Where a container forbids mounts, Landlock does
// the job, and the error is EACCES. Otherwise as enter_own_mounts().
bool make_files_read_only(const std::string& writable = "");

}  // namespace plumbline::inputs
