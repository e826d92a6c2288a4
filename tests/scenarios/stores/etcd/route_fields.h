#pragma once

#include <string>

#include "network/http1/message.h"
#include "tests/scenarios/stores/etcd/proto_fields.h"

// The parameters, headers and JSON members of routes. They are named like
// "route PUT /v1/kv/*/** header if-match" and "route POST /v1/batch/* body.items.key".
namespace plumbline::scenarios {

Names fields_in_openapi(BytesView document);
// `route` is like "route PUT /v1/kv/*/**".
Names fields_in_request(const std::string& route, const http1::Request& request);

}  // namespace plumbline::scenarios
