#pragma once

#include "checker/txn/refutation.h"

namespace plumbline::checker::txn {

// Names a proof, and rewrites it so that the cycle of its first case has the shape of that name.
//
// An inferred order holds because its opposite would close a cycle. The anomaly has the widest
// shape of all these cycles, and may differ from the cycle that was found: for a stale read, that
// one only has two writes, each older than the other. So the widest cycle takes its place, and the
// rest of the found one becomes the reason for an order. Orders that are not needed are dropped.
Refutation named(const Compiled& history, const Versions& versions, Refutation proof);

}  // namespace plumbline::checker::txn
