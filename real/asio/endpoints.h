#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <vector>

#include "nodes/base/unique_function.h"
#include "nodes/world/streams.h"
#include "real/asio/life.h"

namespace plumbline::real {

using Tcp = boost::asio::ip::tcp;

using Endpoints = std::vector<Tcp::endpoint>;

// Addresses as the kernel knows them, each once. A numeric host is never looked up.
Result<Endpoints> resolve_now(boost::asio::io_context& loop, const Address& address);
// Calls `done` later from the loop, also for a numeric host. Silent name servers may take half a
// minute for that, and hold up no other lookup, nor the end of the loop.
void resolve_later(boost::asio::io_context& loop, const Address& address,
                   UniqueFunction<void(Result<Endpoints>)> done);

// Bound and listening, non-blocking. Errors: kExists when the port is taken; kInvalid when the
// address is not this machine's.
Result<Tcp::acceptor> listen_at(boost::asio::io_context& loop, const Tcp::endpoint& endpoint,
                                bool only_ipv6 = false);
Address address_of(const Tcp::endpoint& endpoint);
// The other end of a connection; 0.0.0.0:0 if that has broken.
Tcp::endpoint peer_of(const Tcp::socket& socket);
// Whether the kernel joined the socket to itself, which happens when a port of its ephemeral range
// is dialled while nobody listens there: it must pass for "refused".
bool self_connected(const Tcp::socket& socket);
// No Nagle, never blocking, not inherited by programs that this process starts. Broken after some
// seconds when the machine at the other end has vanished without a word, or leaves no room for what
// is sent to it: whoever is gone must not hold a descriptor for ever.
void prepare(Tcp::socket& socket);
// After prepare(), between a client and a node. Either may leave bytes unread for a while, and the
// protocols have their own time limits.
void allow_slow_reader(Tcp::socket& socket);

}  // namespace plumbline::real
