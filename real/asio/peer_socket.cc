#include "real/asio/peer_socket.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>
#include <cstdint>
#include <optional>
#include <utility>

namespace plumbline::real {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::size_t kEncryptedBytes = 256u << 10;

Error of_cipher(Error error) {
  error.reason = Error::Reason::kTls;
  return error;
}

}  // namespace

void PeerSocket::shake_hands(Done done) {
  if (!cipher_) return done({});
  Result<bool> complete = cipher_->shake_hands();
  send(cipher_->take_output(), [self = shared_from_this(), complete = std::move(complete),
                                done = std::move(done)](const Status& sent) mutable {
    if (!complete) return done(of_cipher(complete.error()));
    if (!sent) return done(Error{Errc::kReset, kHandshakeBreaks});
    if (*complete) return done({});
    self->receive([self, done = std::move(done)](const Status& received) mutable {
      if (received) return self->shake_hands(std::move(done));
      done(self->has_begun_ ? Error{Errc::kReset, kHandshakeBreaks} : received.error());
    });
  });
}

void PeerSocket::read_some(std::span<char> into, Got got) {
  if (!cipher_) {
    return socket_.async_read_some(
        asio::buffer(into.data(), into.size()),
        [got = std::move(got)](error_code failed, std::size_t size) mutable {
          if (failed) return got(Errc::kReset);
          got(size);
        });
  }
  const Result<std::optional<std::size_t>> size = cipher_->read(into);
  if (!size) return got(of_cipher(size.error()));
  if (const std::optional<std::size_t> count = *size) {
    return *count == 0 ? got(Errc::kReset) : got(*count);
  }
  receive([self = shared_from_this(), into, got = std::move(got)](const Status& received) mutable {
    if (!received) return got(received.error());
    self->read_some(into, std::move(got));
  });
}

void PeerSocket::read_all(std::span<char> into, Done done) {
  if (into.empty()) return done({});
  read_some(into, [self = shared_from_this(), into,
                   done = std::move(done)](const Result<std::size_t>& size) mutable {
    if (!size) return done(size.error());
    self->read_all(into.subspan(*size), std::move(done));
  });
}

void PeerSocket::write(Bytes bytes, Done done) {
  if (!cipher_) return send(std::move(bytes), std::move(done));
  if (const Status encrypted = cipher_->write(bytes); !encrypted) return done(encrypted);
  send(cipher_->take_output(), std::move(done));
}

void PeerSocket::send(Bytes bytes, Done done) {
  has_begun_ = has_begun_ || !bytes.empty();
  auto kept = std::make_unique<Bytes>(std::move(bytes));
  const auto buffer = asio::buffer(*kept);
  // By default, Asio writes only 64 KiB in each turn of the loop.
  const auto all = [](error_code failed, std::size_t) { return failed ? 0 : SIZE_MAX; };
  asio::async_write(socket_, buffer, all,
                    [self = shared_from_this(), kept = std::move(kept), done = std::move(done)](
                        error_code failed, std::size_t) mutable {
                      done(failed ? Status(Errc::kReset) : Status());
                    });
}

void PeerSocket::receive(Done done) {
  encrypted_.resize(kEncryptedBytes);
  socket_.async_read_some(asio::buffer(encrypted_),
                          [self = shared_from_this(), done = std::move(done)](
                              error_code failed, std::size_t size) mutable {
                            if (failed) return done(Errc::kReset);
                            self->has_begun_ = true;
                            self->cipher_->receive({self->encrypted_.data(), size});
                            done({});
                          });
}

void PeerSocket::close() {
  error_code ignored;
  socket_.close(ignored);
}

}  // namespace plumbline::real
