#pragma once

#include "real/plumbctl/remote.h"

namespace plumbline::ctl {

// Downloads a backup in the format of nodes/service/backup. Throws Failure unless it is complete
// and its checksums match.
void download_archive(Remote& remote, const Remote::TakeBytes& take);

}  // namespace plumbline::ctl
