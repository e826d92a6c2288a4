#pragma once

#include <functional>

#include "nodes/base/bytes.h"
#include "nodes/etcd/gateway/schema.h"

namespace plumbline::gateway {

// Appends a message as etcd writes it: fields have the names of the .proto file, and are left out
// if they are zero; numbers of 64 bits are strings, bytes are Base64, and enums are names. False
// when the bytes are no message.
bool append_json(Bytes& json, const Type& type, BytesView message);
// The same in pieces: whenever `json` has some KiB, it goes to `take` and is emptied. Also false
// when `take` is.
using TakeJson = std::function<bool(BytesView)>;
bool append_json(Bytes& json, const Type& type, BytesView message, const TakeJson& take);

// As a string of JSON. Bytes that are no UTF-8 are replaced.
Bytes quote(BytesView text);

}  // namespace plumbline::gateway
