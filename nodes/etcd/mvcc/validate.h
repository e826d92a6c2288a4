#pragma once

#include <cstddef>
#include <optional>

#include "nodes/etcd/mvcc/refusal.h"
#include "nodes/etcd/mvcc/request.h"

namespace plumbline::mvcc {

inline constexpr std::size_t kTxnOperationsMax = 128;

// Why no state could execute the operation. It must then not enter the log (R-raft-23).
//
// Each of the three lists of a transaction may have `operations_max` elements, less those of the
// longest list of each transaction around it.
std::optional<Refusal> validate(const Operation& operation,
                                std::size_t operations_max = kTxnOperationsMax);

}  // namespace plumbline::mvcc
