#pragma once

#include "real/plumbd/store_kind.h"

namespace plumbline::process {

extern const StoreKind kPartitionKind;

}  // namespace plumbline::process
