#pragma once

#include <memory>

#include "nodes/storage/reads.h"

namespace plumbline::storage {

// Shows the layers of `reads` over the cursor of its tables. The other arguments are those of
// make_cursor().
std::unique_ptr<Cursor> with_layers(const std::shared_ptr<Reads>& reads,
                                    std::unique_ptr<Cursor> tables, Within within, BytesView end);
// Shows only the layer that takes writes.
std::unique_ptr<Cursor> first_layer_of(const std::shared_ptr<Reads>& reads);

}  // namespace plumbline::storage
