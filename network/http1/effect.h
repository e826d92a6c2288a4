#pragma once

#include "network/http1/client.h"
#include "network/http1/message.h"

// Whether a request that has failed may have changed something. The status 503 does not decide
// that, because a proxy may send it after it has passed the request on.
namespace plumbline::http1 {

// Adds "Plum-Executed: no". REQUIRES: the request has had no effect, and will have none.
void mark_as_not_executed(Response& response);

// True if the request may have taken effect, or may yet, although `reply` reports no success.
bool leaves_doubt(const Reply& reply);

}  // namespace plumbline::http1
