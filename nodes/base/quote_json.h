#pragma once

#include "nodes/base/bytes.h"

namespace plumbline {

// Returns a JSON string with its quotes, exactly as nlohmann/json writes it. Bytes that are not
// UTF-8 become U+FFFD.
Bytes quote_json(BytesView text);

}  // namespace plumbline
