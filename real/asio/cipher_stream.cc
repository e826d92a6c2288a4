#include "real/asio/cipher_stream.h"

#include <array>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/world/address.h"

namespace plumbline::real {
namespace {

constexpr Duration kHandshakeLimit = seconds(10);
// A record has 16 KiB and a little more.
constexpr std::size_t kCipherReadBytes = 17u << 10;
// A stream holds no more than this of a peer that does not read.
constexpr std::size_t kCipherWriteBytes = 64u << 10;

}  // namespace

CipherStream::CipherStream(std::unique_ptr<AsioStream> inner, std::unique_ptr<Cipher> cipher,
                           std::shared_ptr<Ciphers> ciphers, Handshakes& handshakes, Peer peer)
    : inner_(std::move(inner)),
      cipher_(std::move(cipher)),
      ciphers_(std::move(ciphers)),
      handshakes_(handshakes),
      peer_(std::move(peer)) {
  end_when_revoked();
}

// A peer that has finished writing may keep its socket open, and must still get all that was sent.
CipherStream::~CipherStream() {
  if (has_finished_ && peer_has_finished_) inner_->close();
}

Status CipherStream::shake_hands(Yield& yield) {
  if (!is_established_ && !failure_) {
    const fiber::Lock lock(handshake_, yield);
    if (!is_established_ && !failure_)
      return yield.run_steps([&] { return continue_handshake(yield); });
  }
  return failure_ ? Status(*failure_) : Status();
}

Status CipherStream::continue_handshake(Yield& yield) {
  if (!handshake_limit_)
    handshake_limit_.emplace(handshakes_.tasks, handshakes_.clock.now() + kHandshakeLimit, *this);
  Status done = exchange_handshake(yield);
  if (yield.rests()) {
    handshake_ended_.rest(yield);
  } else {
    handshake_limit_.reset();
    handshake_ended_.set();
  }
  return done;
}

Status CipherStream::exchange_handshake(Yield& yield) {
  for (;; awaits_peer_ = true) {
    const Result<bool> is_open = awaits_peer_ ? receive(yield) : true;
    if (yield.rests()) return {};
    if (!is_open || !*is_open) break;
    const Result<bool> complete = take_step(yield);
    if (!complete) {
      Error error = fail(complete.error().detail);
      deliver_alert(yield);
      return error;
    }
    if (!inner_->write(yield, cipher_->take_output())) break;
    if (*complete) {
      is_established_ = true;
      if (has_finished_) send_end();
      return {};
    }
  }
  // A full node closes a silent connection at once, and reports its limit instead.
  const bool has_made_way = peer_.side == Ciphers::Side::kAccepting && !has_received_ &&
                            handshakes_.clock.now() < opened_ + kHandshakeLimit / 2;
  if (was_reset_ && !has_made_way) return fail(kHandshakeStalls);
  if (has_received_ || peer_.side == Ciphers::Side::kConnecting) return fail(kHandshakeBreaks);
  // Load balancers connect and leave, to see whether the port is open.
  return failure_.emplace(Error{Errc::kReset, kHandshakeBreaks});
}

Result<bool> CipherStream::take_step(Yield& yield) {
  if (peer_.side == Ciphers::Side::kConnecting || !has_received_) return cipher_->shake_hands();
  struct Turn {
    fiber::Channel<bool>& turn;
    ~Turn() { turn.push(true); }
  };
  handshakes_.turn.pop(yield);
  const Turn held{handshakes_.turn};
  if (was_reset_) return false;
  Result<bool> complete = cipher_->shake_hands();
  handshakes_.life->give_way(yield);
  return complete;
}

// A socket that is closed at once fails the peer's next write, and the peer never reads the reason.
void CipherStream::deliver_alert(Yield& yield) {
  inner_->finish_writing_with(cipher_->take_output());
  if (peer_.side == Ciphers::Side::kConnecting) return;
  std::array<char, kCipherReadBytes> ignored;
  for (;;) {
    const Result<std::size_t> size = inner_->read(yield, ignored);
    if (!size || *size == 0) return;
  }
}

Result<bool> CipherStream::receive(Yield& yield) {
  std::array<char, kCipherReadBytes> chunk;
  const Result<std::size_t> size = inner_->read_or_rest(yield, chunk);
  if (yield.rests()) return true;
  if (!size) return size.error();
  cipher_->receive({chunk.data(), *size});
  has_received_ = has_received_ || *size > 0;
  return *size > 0;
}

// What the cipher wants to answer leaves with the next write: only one fiber may write to the
// socket. A socket that ends without TLS's own end counts as finished, since each protocol above
// notices a message that is cut off.
Result<std::size_t> CipherStream::read_or_rest(Yield& yield, std::span<char> into) {
  if (!is_established_ && !failure_) {
    const fiber::Lock lock(handshake_, yield);
    const Status ready = is_established_ || failure_ ? Status() : continue_handshake(yield);
    if (!ready) return ready.error();
  }
  while (!failure_) {
    if (peer_has_finished_ || yield.rests()) return std::size_t{0};
    const Result<std::optional<std::size_t>> size = cipher_->read(into);
    if (!size) {
      fail(size.error().detail);
      inner_->reset();
    } else if (const std::optional<std::size_t> count = *size; count && *count > 0) {
      return *count;
    } else if (count) {
      peer_has_finished_ = true;
    } else {
      const Result<bool> is_open = receive(yield);
      if (!is_open) return is_open.error();
      peer_has_finished_ = !*is_open;
    }
  }
  return *failure_;
}

Status CipherStream::write(Yield& yield, BytesView bytes) {
  PLUMB_ASSERT(!has_finished_, "write after finish_writing");
  Status written = shake_hands(yield);
  while (written && !bytes.empty()) {
    const BytesView piece = bytes.substr(0, kCipherWriteBytes);
    bytes.remove_prefix(piece.size());
    written = cipher_->write(piece);
    if (written) written = inner_->write(yield, cipher_->take_output());
  }
  return written;
}

Status CipherStream::write_or_rest(Yield& yield, Bytes& bytes) {
  if (failure_) return *failure_;
  if (!bytes.empty()) {
    PLUMB_ASSERT(unsent_.empty(), "the caller has not completed its last write");
    if (Status encrypted = cipher_->write(std::exchange(bytes, {})); !encrypted) return encrypted;
    unsent_ = cipher_->take_output();
  }
  Status written = inner_->write_or_rest(yield, unsent_);
  if (!yield.rests()) Bytes().swap(unsent_);
  return written;
}

void CipherStream::finish_writing() {
  if (!std::exchange(has_finished_, true) && is_established_ && !failure_) send_end();
}

void CipherStream::send_end() {
  cipher_->finish_writing();
  inner_->finish_writing_with(cipher_->take_output());
}

void CipherStream::reset() {
  was_reset_ = true;
  if (is_established_ && !failure_) failure_ = Error{Errc::kReset, {}};
  inner_->reset();
}

void CipherStream::end_when_revoked() {
  cipher_->on_revoked([this] {
    if (!failure_) fail(kRevoked);
    inner_->reset();
  });
}

// The loop must not touch the socket of a thread. There, the next read or write ends the stream.
void CipherStream::leave() {
  if (std::exchange(is_on_loop_, false)) cipher_->on_revoked({});
  inner_->leave();
}

void CipherStream::join(ThreadNumber thread) {
  inner_->join(thread);
  is_on_loop_ = thread == kLoop;
  if (is_on_loop_) end_when_revoked();
}

std::string CipherStream::peer_name() const {
  return is_established_ && origin() != StreamOrigin::kNode ? cipher_->peer_name() : std::string();
}

Error CipherStream::fail(const std::string& reason) {
  inner_->call_on_loop([ciphers = ciphers_, peer = peer_, reason] {
    ciphers->report(peer.side, peer.address, reason);
  });
  return failure_.emplace(Error{Errc::kReset, "TLS with " + text_of(peer_.address) + ": " + reason,
                                /*by_system=*/true, Error::Reason::kTls});
}

}  // namespace plumbline::real
