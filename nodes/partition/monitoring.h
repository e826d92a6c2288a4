#pragma once

#include "nodes/partition/router.h"
#include "nodes/service/front/front.h"

namespace plumbline::partition {

// Adds the check `partitions`, and the metrics of partitions. REQUIRES: all of them live as long
// as the node.
void add_monitoring(service::Front& front, Context& context, Directory& directory, Router& router);

}  // namespace plumbline::partition
