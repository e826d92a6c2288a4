#include "real/tls/session.h"

#include <openssl/err.h>

#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::tls {
namespace {

// Of alerts with which OpenSSL answers what it reads. They wait for the next write.
constexpr std::size_t kAlertBytesMax = 16u << 10;

std::string reason_of(const SSL* ssl, unsigned long error) {
  const char* const known = ERR_reason_error_string(error);
  const std::string text = known == nullptr ? "unknown error" : known;
  if (ERR_GET_LIB(error) != ERR_LIB_SSL) return "TLS has failed: " + text;
  switch (ERR_GET_REASON(error)) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
      return "its certificate " + problem_of_certificate(SSL_get_verify_result(ssl));
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: return "it has sent no certificate";
    case SSL_R_HTTP_REQUEST:
    case SSL_R_WRONG_VERSION_NUMBER: return "it does not use TLS";
    default:
      const bool is_alert = ERR_GET_REASON(error) >= SSL_AD_REASON_OFFSET;
      return (is_alert ? "it has ended TLS with " : "TLS has failed: ") + text;
  }
}

}  // namespace

Session::Session(Trust own, Ssl ssl, Trust nodes)
    : own_(std::move(own)), nodes_(std::move(nodes)), ssl_(std::move(ssl)) {
  if (nodes_.credentials) nodes_.credentials->offer_to_nodes(ssl_.get());
  if (own_.open || nodes_.open) peer_ = std::make_shared<OpenPeer>();
  BIO* const bio = BIO_new(buffers());
  PLUMB_ASSERT(bio != nullptr);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
}

// OpenSSL's own buffers in memory would cost a copy more, and never shrink.
const BIO_METHOD* Session::buffers() {
  static const BIO_METHOD* const kMethod = [] {
    BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "session");
    BIO_meth_set_read_ex(method, read_input);
    BIO_meth_set_write_ex(method, write_output);
    BIO_meth_set_ctrl(method, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return method;
  }();
  return kMethod;
}

int Session::read_input(BIO* bio, char* into, std::size_t most, std::size_t* size) {
  Session& self = *static_cast<Session*>(BIO_get_data(bio));
  *size = self.input_.copy(into, most, self.taken_);
  self.taken_ += *size;
  BIO_clear_retry_flags(bio);
  if (*size == 0) BIO_set_retry_read(bio);
  return *size == 0 ? 0 : 1;
}

int Session::write_output(BIO* bio, const char* bytes, std::size_t count, std::size_t* size) {
  static_cast<Session*>(BIO_get_data(bio))->output_.append(bytes, count);
  BIO_clear_retry_flags(bio);
  *size = count;
  return 1;
}

void Session::receive(BytesView bytes) {
  input_.erase(0, std::exchange(taken_, 0));
  input_.append(bytes);
}

Bytes Session::take_output() { return std::exchange(output_, {}); }

Result<bool> Session::shake_hands() {
  if (failure_) return *failure_;
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  if (result != 1) {
    if (SSL_get_error(ssl_.get(), result) == SSL_ERROR_WANT_READ) return false;
    return fail();
  }
  join_open_peers();
  if (has_failed()) return *failure_;
  return true;
}

void Session::join_open_peers() {
  if (!peer_ || !peer_->chain.empty()) return;
  peer_->remember_chain(ssl_.get());
  if (own_.open) own_.open->add(peer_);
  if (nodes_.open && is_between_nodes(ssl_.get())) nodes_.open->add(peer_);
}

void Session::on_revoked(UniqueFunction<void()> call) {
  if (peer_) peer_->on_revoked = std::move(call);
}

bool Session::has_failed() {
  if (!failure_ && peer_ && peer_->is_revoked) failure_ = Error{Errc::kReset, real::kRevoked};
  return failure_.has_value();
}

// Takes all records that have arrived and fit. An error or the end after some bytes is reported by
// the next call.
Result<std::optional<std::size_t>> Session::read(std::span<char> into) {
  if (has_failed()) return *failure_;
  SSL* const ssl = ssl_.get();
  const auto has_ended = [&] { return (SSL_get_shutdown(ssl) & SSL_RECEIVED_SHUTDOWN) != 0; };
  std::size_t filled = 0;
  while (filled < into.size() && !failure_ && !has_ended() &&
         (taken_ < input_.size() || SSL_pending(ssl) > 0)) {
    std::size_t size = 0;
    ERR_clear_error();
    const int result = SSL_read_ex(ssl, into.data() + filled, into.size() - filled, &size);
    filled += size;
    if (result == 1) continue;
    const int why = SSL_get_error(ssl, result);
    if (why != SSL_ERROR_WANT_READ && why != SSL_ERROR_ZERO_RETURN) fail();
  }
  if (output_.size() > kAlertBytesMax) failure_ = Error{Errc::kReset, "it keeps renegotiating"};
  if (filled > 0) return std::optional(filled);
  if (failure_) return *failure_;
  return has_ended() ? std::optional<std::size_t>(0) : std::nullopt;
}

Status Session::write(BytesView bytes) {
  if (has_failed()) return *failure_;
  // Each record of 16 KiB grows by some 30 bytes.
  output_.reserve(output_.size() + bytes.size() + bytes.size() / 256 + 64);
  std::size_t size = 0;
  ERR_clear_error();
  if (SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &size) == 1) return {};
  return fail();
}

void Session::finish_writing() {
  if (!failure_) SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

std::string Session::peer_name() const {
  if (is_between_nodes(ssl_.get())) return {};  // the authority of nodes names no users
  const X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  const bool is_verified = certificate != nullptr && SSL_get_verify_result(ssl_.get()) == X509_V_OK;
  return is_verified && own_.credentials->names_users() ? common_name_of(certificate)
                                                        : std::string();
}

Error Session::fail() {
  const unsigned long error = ERR_peek_last_error();
  ERR_clear_error();
  return failure_.emplace(Error{Errc::kReset, reason_of(ssl_.get(), error)});
}

}  // namespace plumbline::tls
