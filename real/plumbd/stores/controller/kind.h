#pragma once

#include "real/plumbd/store_kind.h"

namespace plumbline::process {

extern const StoreKind kControllerKind;

}  // namespace plumbline::process
