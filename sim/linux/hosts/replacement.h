#pragma once

#include <vector>

#include "sim/disk/disk_state.h"
#include "sim/linux/protocol/host_layout.h"
#include "sim/linux/protocol/socket_notes.h"

// What changes when a new container takes the place of another.
namespace plumbline::hosts {

// Removes the changes to the image from the disk of a host that is down. Those to the mounts that
// both containers have stay. All names are durable afterwards.
void keep_only_volumes(sim::DiskState& disk, const supervisor::HostLayout& old,
                       const supervisor::HostLayout& next);

// A free address beside `own`. The search goes on after `last`, which it has found before or is 0,
// so an address comes again as late as possible.
supervisor::Ip next_address(const std::vector<supervisor::HostLayout>& all, supervisor::Ip last,
                            supervisor::Ip own);

}  // namespace plumbline::hosts
