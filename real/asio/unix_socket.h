#pragma once

#include <string>

#include "real/asio/endpoints.h"

namespace plumbline::real {

// As listen_at(), for a Unix socket. Its connections are read and written like those of TCP, but
// have no endpoints. It replaces a socket at which nobody listens, and no other file.
Result<Tcp::acceptor> listen_at_path(boost::asio::io_context& loop, const std::string& path);

}  // namespace plumbline::real
