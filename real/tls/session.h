#pragma once

#include <memory>
#include <optional>
#include <string>

#include "real/asio/cipher.h"
#include "real/tls/credentials.h"
#include "real/tls/open_peers.h"

namespace plumbline::tls {

// One end of a connection: OpenSSL between two buffers.
class Session final : public real::Cipher {
 public:
  // Of one Context.
  struct Trust {
    std::shared_ptr<Credentials> credentials;
    std::shared_ptr<OpenPeers> open;  // may be null
  };

  // `ssl` comes from `own`. For `nodes`, which may be empty, see Context::Setup.
  Session(Trust own, Ssl ssl, Trust nodes);

  void receive(BytesView bytes) override;
  Bytes take_output() override;
  Result<bool> shake_hands() override;
  Result<std::optional<std::size_t>> read(std::span<char> into) override;
  Status write(BytesView bytes) override;
  void finish_writing() override;
  std::string peer_name() const override;
  void on_revoked(UniqueFunction<void()> call) override;

 private:
  static const BIO_METHOD* buffers();
  static int read_input(BIO* bio, char* into, std::size_t most, std::size_t* size);
  static int write_output(BIO* bio, const char* bytes, std::size_t count, std::size_t* size);
  // Takes the reason from OpenSSL.
  Error fail();
  void join_open_peers();
  bool has_failed();

  const Trust own_;
  const Trust nodes_;
  std::shared_ptr<OpenPeer> peer_;  // null without a revocation list
  Bytes input_;
  std::size_t taken_ = 0;  // of the input
  Bytes output_;
  const Ssl ssl_;
  std::optional<Error> failure_;
};

}  // namespace plumbline::tls
