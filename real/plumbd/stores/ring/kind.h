#pragma once

#include "real/plumbd/store_kind.h"

namespace plumbline::process {

extern const StoreKind kRingKind;
extern const StoreKind kDiscoveryKind;

}  // namespace plumbline::process
