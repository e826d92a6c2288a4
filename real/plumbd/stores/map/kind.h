#pragma once

#include "real/plumbd/store_kind.h"

namespace plumbline::process {

extern const StoreKind kMapKind;

}  // namespace plumbline::process
