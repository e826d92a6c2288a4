#pragma once

#include <cstddef>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/etcd/gateway/schema.h"

namespace plumbline::gateway {

// Of objects and lists. A transaction within another one takes three levels.
inline constexpr int kDepthMax = 128;
// In one body. The server reads so many requests of a stream before its answers are read.
inline constexpr std::size_t kRequestsMax = 1000;

// The messages of the JSON objects that follow each other in `body`. A field may also have its name
// in camel case, a number may be a string, and an enum may be a number. Unknown fields are ignored.
// Errors: kInvalid, with a sentence for the client.
Result<std::vector<Bytes>> messages_from_json(const Type& type, BytesView body);
// For a method with one request. As in etcd, an empty body is an empty message, and text after the
// first object is ignored.
Result<std::vector<Bytes>> first_message_from_json(const Type& type, BytesView body);

}  // namespace plumbline::gateway
