#include "nodes/partition/client/connections.h"

#include <utility>

#include "network/http2/client.h"
#include "nodes/base/hex.h"
#include "nodes/world/address.h"

namespace plumbline::partition {

http2::Reply Connections::call(Yield& yield, const Address& server, const std::string& method,
                               Bytes request, const http2::CallOptions& options) {
  std::shared_ptr<http2::Client>& kept = clients_[text_of(server)];
  if (kept == nullptr) kept = std::make_shared<http2::Client>(world_, server);
  const std::shared_ptr<http2::Client> client = kept;
  http2::Reply reply = client->call(yield, method, std::move(request), options);
  // The server's machine may have restarted, and then nothing ends the connection soon.
  if (world_.clock.now() >= options.deadline && kept == client) kept = nullptr;
  return reply;
}

std::uint64_t store_in(const http2::Metadata& metadata) {
  const std::string* const text = http2::find(metadata, kStoreField);
  return text == nullptr ? 0 : parse_hex16(*text).value_or(0);
}

http2::Metadata credentials_of(const std::string& token) {
  if (token.empty()) return {};
  return {{"authorization", "Bearer " + token}};
}

}  // namespace plumbline::partition
