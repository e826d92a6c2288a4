#include "real/asio/streams.h"

#include <algorithm>
#include <array>
#include <optional>

#include "nodes/base/parse_number.h"
#include "nodes/world/time_limit.h"
#include "real/asio/acceptors.h"
#include "real/asio/address.h"
#include "real/asio/dialler.h"
#include "real/asio/peer_socket.h"
#include "real/asio/posix_error.h"
#include "real/asio/stream.h"
#include "real/asio/transport.h"
#include "real/asio/transport_format.h"

namespace plumbline::real {

using boost::system::error_code;

namespace {

// With port 0, at which no server listens.
constexpr std::string_view kNodeHost = "node-";
constexpr Duration kStreamHelloLimit = seconds(3);

std::optional<NodeId> node_in(const Address& address) {
  if (address.port != 0 || !address.host.starts_with(kNodeHost)) return std::nullopt;
  const auto number = parse_number<std::uint32_t>(address.host.substr(kNodeHost.size()));
  return number ? std::optional(NodeId(*number)) : std::nullopt;
}

class AsioListener : public Listener {
 public:
  AsioListener(std::shared_ptr<Life> life, std::unique_ptr<Acceptors> acceptors,
               std::shared_ptr<Ciphers> ciphers, Handshakes& handshakes)
      : life_(std::move(life)),
        acceptors_(std::move(acceptors)),
        ciphers_(std::move(ciphers)),
        handshakes_(handshakes) {}

  Result<std::unique_ptr<Stream>> accept(Yield& yield) override {
    for (;;) {
      if (!life_->alive()) return Errc::kCrashed;
      if (!arrivals_->streams.empty()) return take_arrival();
      Result<std::optional<Tcp::socket>> socket = acceptors_->accept();
      if (!socket) return socket.error();
      if (socket->has_value()) return opened(std::move(**socket));
      acceptors_->wait([life = life_, waker = yield.waker()] { waker.wake(); });
      arrivals_->waker = yield.waker();
      yield.suspend();
    }
  }

  const Address& address() const { return acceptors_->address(); }
  const std::shared_ptr<AsioStreams::Arrivals>& arrivals() const { return arrivals_; }

 private:
  std::unique_ptr<Stream> opened(Tcp::socket socket) {
    prepare(socket);
    allow_slow_reader(socket);
    const bool is_unix = !socket_path_of(address()).empty();
    const Tcp::endpoint peer = is_unix ? Tcp::endpoint() : peer_of(socket);
    auto stream = std::make_unique<AsioStream>(
        life_, std::move(socket),
        is_unix || peer.address().is_loopback() ? StreamOrigin::kLoopback : StreamOrigin::kRemote);
    if (!ciphers_) return stream;
    return std::make_unique<CipherStream>(
        std::move(stream), ciphers_->accept(), ciphers_, handshakes_,
        CipherStream::Peer{Ciphers::Side::kAccepting, is_unix ? address() : address_of(peer)});
  }

  std::unique_ptr<Stream> take_arrival() {
    std::unique_ptr<Stream> stream = std::move(arrivals_->streams.front());
    arrivals_->streams.pop_front();
    return stream;
  }

  std::shared_ptr<Life> life_;
  std::unique_ptr<Acceptors> acceptors_;
  std::shared_ptr<Ciphers> ciphers_;  // null: connections are plain
  Handshakes& handshakes_;
  std::shared_ptr<AsioStreams::Arrivals> arrivals_ = std::make_shared<AsioStreams::Arrivals>();
};

// One attempt to connect: shared with its handlers, so that it outlives an unwound fiber.
struct Attempt : std::enable_shared_from_this<Attempt> {
  Attempt(std::shared_ptr<Life> its_life, Address its_target, fiber::Waker its_waker)
      : life(std::move(its_life)), target(std::move(its_target)), waker(its_waker) {}

  void start() {
    resolve_later(life->loop(), target, [self = shared_from_this()](Result<Endpoints> found) {
      if (!found) return self->end(found.error());
      if (!self->abandoned) self->connect(std::move(*found));
    });
  }
  void connect(Endpoints endpoints) {
    dialler = Dialler::dial(
        life->loop(), std::move(endpoints),
        [self = shared_from_this()](const error_code& failed, Tcp::socket socket) {
          if (!failed) return self->end(std::move(socket));
          self->end(stream_error("connect to " + text_of(self->target), failed.value()));
        });
  }
  void end(Result<Tcp::socket> result) {
    outcome.emplace(std::move(result));
    waker.wake();
  }
  void abandon() {
    abandoned = true;
    if (dialler) dialler->cancel();
  }

  std::shared_ptr<Life> life;
  Address target;
  fiber::Waker waker;
  std::shared_ptr<Dialler> dialler;
  std::optional<Result<Tcp::socket>> outcome;
  bool abandoned = false;
};

}  // namespace

Address local_address(const Listener& listener) {
  const auto* ours = dynamic_cast<const AsioListener*>(&listener);
  PLUMB_ASSERT(ours != nullptr);
  return ours->address();
}

Address route_through_peer_port(NodeId node) {
  return {std::string(kNodeHost) + std::to_string(node.value), 0};
}

Result<std::unique_ptr<Listener>> AsioStreams::listen(const Address& address) {
  Result<std::unique_ptr<Listener>> listener =
      listen_aside(address, std::ranges::count(encryption_.plain_listeners, address) == 0);
  if (listener && !has_listener()) arrivals_ = static_cast<AsioListener&>(**listener).arrivals();
  return listener;
}

Result<std::unique_ptr<Listener>> AsioStreams::listen_aside(const Address& address, bool has_tls) {
  if (!life_->alive()) return Errc::kCrashed;
  auto acceptors = Acceptors::listen(life_->loop(), address);
  if (!acceptors) return acceptors.error();
  return std::unique_ptr<Listener>(std::make_unique<AsioListener>(
      life_, std::move(*acceptors), has_tls ? encryption_.clients : nullptr, handshakes_));
}

void AsioStreams::take_in(PeerSocket& socket) {
  const std::shared_ptr<Arrivals> arrivals = arrivals_.lock();
  if (!arrivals) return;
  const Address peer = address_of(peer_of(socket.tcp()));
  auto stream = std::make_unique<AsioStream>(life_, std::move(socket.tcp()), StreamOrigin::kNode);
  if (std::unique_ptr<Cipher> cipher = socket.release_cipher()) {
    arrivals->streams.push_back(std::make_unique<CipherStream>(
        std::move(stream), std::move(cipher), encryption_.peers, handshakes_,
        CipherStream::Peer{Ciphers::Side::kAccepting, peer}));
  } else {
    arrivals->streams.push_back(std::move(stream));
  }
  if (arrivals->waker) arrivals->waker->wake();
}

Result<std::unique_ptr<Stream>> AsioStreams::connect(Yield& yield, const Address& address) {
  const std::optional<NodeId> node = node_in(address);
  return node ? connect_to_node(yield, *node) : open(yield, address, nullptr);
}

Result<std::unique_ptr<Stream>> AsioStreams::connect_with_tls(Yield& yield,
                                                              const Address& address) {
  if (!encryption_.servers)
    return Error{.code = Errc::kUnsupported,
                 .detail = "TLS with " + text_of(address),
                 .reason = Error::Reason::kTls};
  return open(yield, address, encryption_.servers);
}

Result<std::unique_ptr<Stream>> AsioStreams::connect_to_node(Yield& yield, NodeId node) {
  const Error refused{Errc::kRefused, "connect to node " + std::to_string(node.value)};
  const std::optional<Address> address = transport_->address_of(node);
  if (!address) return refused;
  Result<std::unique_ptr<Stream>> opened = open(yield, *address, encryption_.peers);
  if (!opened) return opened;
  Stream& stream = **opened;
  const TransportOptions& own = transport_->options();
  const TimeLimit limit(handshakes_.tasks, handshakes_.clock.now() + kStreamHelloLimit, stream);
  const Hello hello{own.cluster,           own.self,    own.incarnation, node,
                    /*opens_stream=*/true, /*store=*/0, own.kind};
  if (!stream.write(yield, encode_hello(hello))) return refused;
  std::array<char, kHelloBytes> bytes;
  for (std::span<char> rest = bytes; !rest.empty();) {
    const Result<std::size_t> size = stream.read(yield, rest);
    if (!size || *size == 0) return refused;
    rest = rest.subspan(*size);
  }
  const std::optional<Hello> answer = decode_hello({bytes.data(), bytes.size()});
  if (const auto other = answer ? find_other_kind(*answer, own.kind) : std::nullopt)
    return Error{Errc::kRefused, "it is " + *other};
  if (!answer || answer->cluster != own.cluster || answer->from != node) return refused;
  return opened;
}

Result<std::unique_ptr<Stream>> AsioStreams::open(Yield& yield, const Address& address,
                                                  const std::shared_ptr<Ciphers>& ciphers) {
  Result<Tcp::socket> socket = dial(yield, address);
  if (!socket) return socket.error();
  // What a node connects to is another node.
  if (transport_ == nullptr || !transport_->options().listen) allow_slow_reader(*socket);
  auto plain = std::make_unique<AsioStream>(life_, std::move(*socket));
  if (!ciphers) return std::unique_ptr<Stream>(std::move(plain));
  auto stream = std::make_unique<CipherStream>(
      std::move(plain), ciphers->connect(address.host), ciphers, handshakes_,
      CipherStream::Peer{Ciphers::Side::kConnecting, address});
  if (const Status shaken = stream->shake_hands(yield); !shaken) return shaken.error();
  return std::unique_ptr<Stream>(std::move(stream));
}

Result<Tcp::socket> AsioStreams::dial(Yield& yield, const Address& address) {
  if (!life_->alive()) return Errc::kCrashed;
  const auto attempt = std::make_shared<Attempt>(life_, address, yield.waker());
  // Unwound while it waits, the fiber takes the half-made connection along.
  struct Abandon {
    Attempt& attempt;
    ~Abandon() {
      if (!attempt.outcome) attempt.abandon();
    }
  };
  const Abandon abandon{*attempt};
  attempt->start();
  yield.suspend();
  PLUMB_ASSERT(attempt->outcome.has_value());
  if (!attempt->outcome->ok()) return attempt->outcome->error();
  Tcp::socket socket = std::move(**attempt->outcome);
  prepare(socket);
  return socket;
}

}  // namespace plumbline::real
