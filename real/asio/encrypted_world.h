#pragma once

#include <memory>

#include "nodes/world/world.h"
#include "real/asio/cipher.h"

namespace plumbline::real {

// As AsioWorld::tls_world(), for ciphers that were not known when the world was opened.
class EncryptedWorld final : private Streams {
 public:
  // REQUIRES: `plain` is AsioWorld::world(), and outlives this.
  EncryptedWorld(World& plain, std::shared_ptr<Ciphers> ciphers);
  EncryptedWorld(const EncryptedWorld&) = delete;
  EncryptedWorld& operator=(const EncryptedWorld&) = delete;

  World& world() { return world_; }

 private:
  Result<std::unique_ptr<Listener>> listen(const Address& address) override;
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override;

  Streams& plain_;
  const std::shared_ptr<Ciphers> ciphers_;
  World world_;
};

}  // namespace plumbline::real
