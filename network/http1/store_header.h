#pragma once

#include <cstdint>

#include "network/http1/message.h"

// The header Plum-Store keeps a client with its store. A request names the store that must answer,
// or zero for any. The response to such a request names the server's store.
namespace plumbline::http1 {

struct NamedStore {
  std::uint64_t identity = 0;
  bool is_on_purpose = false;  // an operator has restored or recovered it
};

void name_store(Headers& headers, NamedStore store);
bool names_store(const Headers& headers);
// The identity is zero without the header. If that is malformed, it is one that no store has.
NamedStore store_in(const Headers& headers);

}  // namespace plumbline::http1
