#pragma once

#include "real/plumbctl/remote.h"

namespace plumbline::ctl::etcd {

// The file of `etcdctl snapshot save`, through the JSON gateway. Throws Failure.
void download_snapshot(Remote& remote, const Remote::TakeBytes& take);

}  // namespace plumbline::ctl::etcd
