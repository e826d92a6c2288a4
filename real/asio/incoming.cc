#include "real/asio/incoming.h"

#include "real/asio/transport_core.h"

namespace plumbline::real {

using boost::system::error_code;

namespace {

constexpr trace::Kind kRefusedHello{"asio.hello_refused",
                                    "refuses a connection whose hello is not for this node"};
constexpr trace::Kind kMalformedFrame{"asio.frame_malformed",
                                      "closes the connection of n{a}: malformed frame"};

constexpr BytesView kTlsHandshake = "\x16\x03";
constexpr auto kHelloLimit = std::chrono::seconds(3);

std::string describe_refusal(const Hello& hello, const TransportOptions& options) {
  const std::string caller = "refuses node " + std::to_string(hello.from.value);
  if (const auto other = find_other_kind(hello, options.kind)) return caller + ": it is " + *other;
  if (hello.cluster != options.cluster) {
    return caller + ": it belongs to cluster " + std::to_string(hello.cluster) + ", not to " +
           std::to_string(options.cluster) + "; correct the cluster id or the addresses";
  }
  if (hello.to == options.self)
    return caller + ": this node has the same number; correct one of them";
  return caller + ", which has this node's address for node " + std::to_string(hello.to.value) +
         "; correct the address there or the number of this node";
}

}  // namespace

Incoming::Incoming(TransportCore& core, Tcp::socket socket)
    : core_(core),
      peer_(address_of(peer_of(socket))),
      socket_(std::make_shared<PeerSocket>(
          std::move(socket), core.options().ciphers ? core.options().ciphers->accept() : nullptr)),
      limit_(core.life().loop()) {}

void Incoming::start() {
  prepare(socket_->tcp());
  limit_.expires_after(kHelloLimit);
  limit_.async_wait([self = shared_from_this()](error_code cancelled) {
    if (!cancelled && !self->closed_) self->fail(kHandshakeStalls);
  });
  socket_->shake_hands([self = shared_from_this()](const Status& shaken) {
    if (self->closed_) return;
    if (!shaken && !shaken.error().detail.empty()) self->core_.note_failed_handshake();
    if (!shaken) return self->fail(shaken.error().detail);
    self->await_hello();
  });
}

void Incoming::await_hello() {
  socket_->read_all(hello_bytes_, [self = shared_from_this()](const Status& got) {
    if (self->closed_) return;
    if (!got) return self->fail(got.error().detail);
    self->greeted(BytesView(self->hello_bytes_.data(), self->hello_bytes_.size()));
  });
}

void Incoming::greeted(BytesView bytes) {
  limit_.cancel();
  const TransportOptions& options = core_.options();
  const auto hello = decode_hello(bytes);
  const bool accepted = hello && hello->cluster == options.cluster && hello->to == options.self &&
                        hello->from != options.self && !find_other_kind(*hello, options.kind);
  if (!accepted) core_.trace().emit(kRefusedHello);
  if (bytes.starts_with(kTlsHandshake)) core_.note_failed_handshake();
  if (!hello) return end();
  if (hello->from == options.self && hello->to == options.self) core_.note_own_number();
  if (accepted && hello->opens_stream) {
    if (!options.takes_streams || !options.takes_streams()) return end();
  } else if (accepted) {
    from_ = hello->from;
    old_release_ = find_old_release(*hello, options.kind);
    if (options.greeted) options.greeted(from_, hello->store != 0);
    core_.heard_of(from_, shared_from_this());
  } else if (hello->from != options.self || hello->to == options.self) {
    // Otherwise this node has connected to itself, and reports what was answered.
    core_.tell_refusal(describe_refusal(*hello, options));
  }
  answer(*hello, accepted);
}

// Also a refused peer learns whom it has reached, so that its operator can correct that.
void Incoming::answer(const Hello& hello, bool accepted) {
  const TransportOptions& options = core_.options();
  socket_->write(
      encode_hello({options.cluster, options.self, options.incarnation, hello.from,
                    hello.opens_stream, options.store ? options.store() : 0, options.kind}),
      [self = shared_from_this(), accepted, opens_stream = hello.opens_stream](const Status& sent) {
        if (self->closed_) return;
        if (!sent || !accepted) return self->end();
        opens_stream ? self->hand_over() : self->read();
      });
}

void Incoming::hand_over() {
  core_.options().take_stream(*socket_);
  end();
}

void Incoming::read() {
  socket_->read_some(frames_.room(), [self = shared_from_this()](const Result<std::size_t>& bytes) {
    if (self->closed_) return;
    if (!bytes) return self->fail(bytes.error().detail);
    self->arrived(*bytes);
  });
}

// A receiver may end the node while it is called: then this connection is closed when it returns.
void Incoming::arrived(std::size_t bytes) {
  frames_.committed(bytes);
  while (!closed_) {
    switch (frames_.next()) {
      case FrameReader::Next::kFrame: deliver(frames_.frame()); break;
      case FrameReader::Next::kNeedsMore: return read();
      case FrameReader::Next::kMalformed:
        core_.trace().emit(kMalformedFrame, from_.value);
        return end();
    }
  }
}

// The connection of an old release stays open, because that node would dial again at once.
void Incoming::deliver(BytesView frame) {
  if (!old_release_) return core_.deliver(from_, frame);
  core_.tell_refusal("refuses node " + std::to_string(from_.value) + ": it is " + *old_release_);
}

// Without a reason the peer has only closed the connection.
void Incoming::fail(const std::string& reason) {
  const std::shared_ptr<Ciphers>& ciphers = core_.options().ciphers;
  if (ciphers && !reason.empty()) ciphers->report(Ciphers::Side::kAccepting, peer_, reason);
  end();
}

void Incoming::end() {
  const auto self = shared_from_this();
  close();
  core_.forget(self);
}

void Incoming::close() {
  closed_ = true;
  limit_.cancel();
  socket_->close();
}

}  // namespace plumbline::real
