#pragma once

#include "real/process/store_kind.h"

namespace plumbline::process {

extern const StoreKind kMapKind;

}  // namespace plumbline::process
