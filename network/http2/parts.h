#pragma once

#include <cstddef>
#include <optional>

#include "network/http2/client.h"

// Messages that are too long to be in memory at once.
//
// A session delivers only whole messages. So a node that relays a call of its own server, as the
// JSON gateway does, asks for parts. It then gets message_prefix() of the long message as a message
// of its own, and each part as another. No message of Protobuf looks like that prefix.
namespace plumbline::http2 {

CallOptions accepting_parts(CallOptions options);
// Nothing unless parts of this many bytes follow the message.
std::optional<std::size_t> length_announced_by(BytesView message);

// For a server, whether or not its caller accepts parts. As Call::write_part(), they never wait for
// room. REQUIRES: no other message comes between them, and no part is empty.
bool begin_long_message(Yield& yield, Call& call, std::size_t length);
bool continue_long_message(Yield& yield, Call& call, SharedBytes part);

}  // namespace plumbline::http2
