#pragma once

#include <functional>

#include "network/http2/status.h"
#include "nodes/base/bytes.h"
#include "nodes/base/time.h"
#include "nodes/world/room.h"

// What a caller passes to a Client (client.h), and what it gets back.
namespace plumbline::http2 {

struct CallOptions {
  Instant deadline = Instant::never();
  Metadata metadata;
  // Asked every few milliseconds while begin() or call() waits. False cancels the call.
  std::function<bool()> is_wanted = {};
};

// What became of a call with one request and one response.
struct Reply {
  GrpcStatus status;
  bool unprocessed = false;  // the server has certainly not begun the call
  Bytes message;             // when the status is OK
  Room room = {};            // of a long message that a LocalClient has received
};

}  // namespace plumbline::http2
