#pragma once

#include "real/process/store_kind.h"

namespace plumbline::process {

extern const StoreKind kControllerKind;

}  // namespace plumbline::process
