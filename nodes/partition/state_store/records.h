#pragma once

#include "nodes/partition/state_store/state_store.h"

namespace plumbline::state_store {

// For backups and snapshots: the lengths of key and value in four bytes each, the key, the value.
void append_record(Bytes& into, BytesView key, BytesView value);
// Removes the complete records from the front of `bytes`.
Page take_records(Bytes& bytes);

}  // namespace plumbline::state_store
