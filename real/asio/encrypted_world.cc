#include "real/asio/encrypted_world.h"

#include <utility>

#include "real/asio/streams.h"

namespace plumbline::real {

EncryptedWorld::EncryptedWorld(World& plain, std::shared_ptr<Ciphers> ciphers)
    : plain_(plain.streams),
      ciphers_(std::move(ciphers)),
      world_{plain.self, plain.incarnation, plain.clock,   plain.tasks, plain.transport, *this,
             plain.disk, plain.random,      plain.workers, plain.trace, plain.memory} {}

Result<std::unique_ptr<Listener>> EncryptedWorld::listen(const Address& address) {
  return plain_.listen(address);
}

Result<std::unique_ptr<Stream>> EncryptedWorld::connect(Yield& yield, const Address& address) {
  return dynamic_cast<AsioStreams&>(plain_).open(yield, address, ciphers_);
}

}  // namespace plumbline::real
