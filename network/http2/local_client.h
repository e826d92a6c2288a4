#pragma once

#include <memory>
#include <string>
#include <vector>

#include "network/http2/client.h"
#include "network/http2/server.h"

namespace plumbline::http2 {

// Calls a server of the same node over connections in memory. The server treats these calls as it
// treats those of any client.
class LocalClient : private Streams {
 public:
  // REQUIRES: the server lives as long as the node, as this does.
  LocalClient(World& world, Server& server);

  // As those of Client. Any number of calls may be open. `certified` is the name in the
  // certificate of the client for which the node makes the call.
  Reply call(Yield& yield, const std::string& method, Bytes request, const CallOptions& options,
             const std::string& certified = {});
  std::shared_ptr<ClientCall> begin(Yield& yield, const std::string& method,
                                    const CallOptions& options, const std::string& certified = {});

  // As call(), but a long response may come in parts (parts.h). The reply then has only their
  // announcement, and the caller reads them from `rest`.
  struct Beginning {
    Reply reply;
    std::shared_ptr<ClientCall> rest = {};
  };
  Beginning call_for_parts(Yield& yield, const std::string& method, Bytes request,
                           const CallOptions& options, const std::string& certified = {});

 private:
  // Each open call shares the ownership of its client. A client without calls stays in its pool
  // only if it is the last one.
  using Pool = std::vector<std::shared_ptr<Client>>;

  Result<std::unique_ptr<Listener>> listen(const Address& address) override;
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override;
  std::shared_ptr<Client> take_from(const std::shared_ptr<Pool>& pool, std::size_t calls_max);

  World world_;  // with these streams
  Server& server_;
  std::shared_ptr<Pool> for_replies_ = std::make_shared<Pool>();
  std::shared_ptr<Pool> for_streams_ = std::make_shared<Pool>();
};

// The name in the verified certificate of the caller, also if a LocalClient calls for it.
std::string certified_name_of(const ServerCall& call);

}  // namespace plumbline::http2
