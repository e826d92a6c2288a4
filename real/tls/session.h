#pragma once

#include <memory>
#include <optional>
#include <string>

#include "real/asio/cipher.h"
#include "real/tls/credentials.h"

namespace plumbline::tls {

// One end of a connection: OpenSSL between two buffers.
class Session final : public real::Cipher {
 public:
  // `ssl` comes from `credentials`. For `nodes`, see Context::Setup.
  Session(std::shared_ptr<const Credentials> credentials, Ssl ssl,
          std::shared_ptr<Credentials> nodes = {});

  void receive(BytesView bytes) override;
  Bytes take_output() override;
  Result<bool> shake_hands() override;
  Result<std::optional<std::size_t>> read(std::span<char> into) override;
  Status write(BytesView bytes) override;
  void finish_writing() override;
  std::string peer_name() const override;

 private:
  static const BIO_METHOD* buffers();
  static int read_input(BIO* bio, char* into, std::size_t most, std::size_t* size);
  static int write_output(BIO* bio, const char* bytes, std::size_t count, std::size_t* size);
  // Takes the reason from OpenSSL.
  Error fail();

  const std::shared_ptr<const Credentials> credentials_;
  const std::shared_ptr<Credentials> nodes_;
  Bytes input_;
  std::size_t taken_ = 0;  // of the input
  Bytes output_;
  const Ssl ssl_;
  std::optional<Error> failure_;
};

}  // namespace plumbline::tls
