#include "real/asio/peer_link.h"

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>

#include "real/asio/address.h"

namespace plumbline::real {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr trace::Kind kConnected{"asio.peer_connected", "is connected to n{a}, incarnation {b}"};
constexpr trace::Kind kLost{"asio.peer_lost", "lost its connection to n{a}"};
constexpr trace::Kind kQueueFull{"asio.queue_full",
                                 "drops a message of {b} bytes to n{a}: its queue is full"};
constexpr trace::Kind kWrongPeer{"asio.wrong_peer",
                                 "connected to the address of n{a}, but n{b} answered"};

// For a hello from the peer.
constexpr auto kAnswerLimit = std::chrono::seconds(3);
constexpr std::int64_t kPauseMinMs = 20;
constexpr std::int64_t kPauseMaxMs = 1000;
constexpr int kDoublingsMax = 6;
// In a row, within some 3 s. Nodes that start together miss each other at first.
constexpr int kFailuresToTell = 8;

}  // namespace

PeerLink::PeerLink(const TransportOptions& options, std::shared_ptr<Life> life, trace::Sink& trace,
                   NodeId peer, Address address)
    : options_(options),
      life_(std::move(life)),
      trace_(trace),
      random_(options.seed),
      peer_(peer),
      address_(std::move(address)),
      timer_(life_->loop()) {}

void PeerLink::dial() {
  state_ = State::kDialling;
  ++attempts_;
  look_up();
  if (!endpoints_.empty()) connect();
}

// One at a time: name servers that are silent are asked again only when they were given up.
void PeerLink::look_up() {
  if (looking_up_) return;
  looking_up_ = true;
  resolve_later(life_->loop(), address_,
                [self = shared_from_this(), address = address_](Result<Endpoints> found) {
                  if (address == self->address_) self->looked_up(std::move(found));
                });
}

void PeerLink::looked_up(Result<Endpoints> found) {
  looking_up_ = false;
  const bool elsewhere = found && !std::is_permutation(found->begin(), found->end(),
                                                       endpoints_.begin(), endpoints_.end());
  if (elsewhere) endpoints_ = std::move(*found);
  if (state_ != State::kDialling || ((dialler_ || socket_) && !elsewhere)) return;
  if (endpoints_.empty()) return lost(found.error().detail);
  drop_socket();
  connect();
}

void PeerLink::connect() {
  dialler_ =
      Dialler::dial(life_->loop(), endpoints_,
                    [self = shared_from_this()](const error_code& failed, Tcp::socket socket) {
                      self->dialler_.reset();
                      if (failed) return self->lost(self->describe(failed));
                      self->use(std::move(socket));
                    });
}

void PeerLink::use(Tcp::socket connected) {
  prepare(connected);
  socket_ = std::make_shared<PeerSocket>(
      std::move(connected), options_.ciphers ? options_.ciphers->connect(address_.host) : nullptr);
  error_code ignored;
  const auto used =
      std::find(endpoints_.begin(), endpoints_.end(), socket_->tcp().remote_endpoint(ignored));
  if (used != endpoints_.end()) std::rotate(endpoints_.begin(), used, std::next(used));
  timer_.expires_after(kAnswerLimit);
  timer_.async_wait([self = shared_from_this(), socket = socket_](error_code cancelled) {
    if (!cancelled && self->current(socket) && self->state_ == State::kDialling) {
      self->lost(self->describe(asio::error::timed_out));
    }
  });
  socket_->shake_hands([self = shared_from_this(), socket = socket_](const Status& shaken) {
    if (!self->current(socket)) return;
    if (!shaken) return self->fail(shaken.error());
    self->greet(socket);
  });
}

void PeerLink::greet(const Socket& socket) {
  socket->write(
      encode_hello({options_.cluster, options_.self, options_.incarnation, peer_,
                    /*opens_stream=*/false, options_.store ? options_.store() : 0, options_.kind}),
      [self = shared_from_this(), socket](const Status& sent) {
        if (!self->current(socket)) return;
        // A peer that has refused our certificate has sent its reason before it left.
        if (!sent && !self->options_.ciphers) return self->lost();
        self->await_answer(socket);
      });
}

void PeerLink::await_answer(const Socket& socket) {
  auto answer = std::make_unique<std::array<char, kHelloBytes>>();
  const std::span<char> bytes = *answer;
  socket->read_all(
      bytes, [self = shared_from_this(), socket, answer = std::move(answer)](const Status& got) {
        if (!self->current(socket)) return;
        if (!got) return self->fail(got.error());
        self->answered(socket, BytesView(answer->data(), answer->size()));
      });
}

void PeerLink::answered(const Socket& socket, BytesView bytes) {
  const auto hello = decode_hello(bytes);
  if (!hello || hello->cluster != options_.cluster || hello->from != peer_ ||
      hello->to != options_.self || find_other_kind(*hello, options_.kind)) {
    trace_.emit(kWrongPeer, peer_.value, hello ? hello->from.value : 0);
    if (hello) tell_wrong_peer(describe_wrong_peer(*hello));
    return lost();
  }
  // In a search for a double, a node of another store is none, although it has the number.
  if (peer_ == options_.self && options_.store && !is_of_store(*hello, options_.store()))
    return lost();
  // The store of an old release must keep an empty node from bootstrapping, as any other does.
  if (options_.greeted) options_.greeted(peer_, hello->store != 0);
  if (find_old_release(*hello, options_.kind)) {
    tell_wrong_peer(describe_wrong_peer(*hello));
    return lost();
  }
  trace_.emit(kConnected, peer_.value, hello->incarnation.value);
  state_ = State::kConnected;
  failures_ = 0;
  is_missed_ = false;
  tell(Notice::Level::kInfo, "is connected to node " + std::to_string(peer_.value));
  timer_.cancel();
  watch_for_end(socket);
}

std::string PeerLink::describe(const error_code& failed) const {
  return "connect to " + text_of(address_) + ": " + failed.message();
}

// A proxy before a node that is down closes the connection too, so only the cipher's errors count.
void PeerLink::fail(const Error& failed) {
  if (failed.reason == Error::Reason::kTls && options_.handshake_failed)
    options_.handshake_failed();
  lost(failed.detail.empty() ? "" : "TLS with " + text_of(address_) + ": " + failed.detail);
}

std::string PeerLink::describe_wrong_peer(const Hello& hello) const {
  const std::string there =
      "cannot reach node " + std::to_string(peer_.value) + ": at " + text_of(address_) + " is ";
  if (const auto other = find_other_kind(hello, options_.kind)) return there + *other;
  if (hello.cluster != options_.cluster) {
    return there + "a node of cluster " + std::to_string(hello.cluster) + ", not of " +
           std::to_string(options_.cluster) + "; correct the cluster id or the address";
  }
  if (const auto old = find_old_release(hello, options_.kind); old && hello.from == peer_)
    return there + *old;
  return there + "node " + std::to_string(hello.from.value) +
         "; correct the address here or the number of that node";
}

// After its hello a peer says nothing here, so whatever arrives is the end of the connection.
void PeerLink::watch_for_end(const Socket& socket) {
  socket->tcp().async_wait(Tcp::socket::wait_read, [self = shared_from_this(), socket](error_code) {
    if (self->current(socket)) self->lost();
  });
}

void PeerLink::send(BytesView payload) {
  if (state_ != State::kConnected) return;
  const bool full = queue_.size() + payload.size() > options_.queue_bytes_max && !queue_.empty();
  if (full) return trace_.emit(kQueueFull, peer_.value, payload.size());
  append_frame(queue_, payload);
  if (writing_ || flush_posted_) return;
  // Later, so that all messages of this turn of the loop leave in one write.
  flush_posted_ = true;
  asio::post(life_->loop(), [self = shared_from_this()] {
    self->flush_posted_ = false;
    self->flush();
  });
}

void PeerLink::flush() {
  if (state_ != State::kConnected || writing_ || queue_.empty()) return;
  writing_ = true;
  socket_->write(std::exchange(queue_, {}),
                 [self = shared_from_this(), socket = socket_](const Status& sent) {
                   if (!self->current(socket)) return;
                   self->writing_ = false;
                   if (!sent) return self->lost();
                   self->flush();
                 });
}

void PeerLink::drop_socket() {
  if (dialler_) dialler_->cancel();
  dialler_.reset();
  if (socket_) socket_->close();
  socket_.reset();
  writing_ = false;
  queue_.clear();
}

void PeerLink::tell_wrong_peer(const std::string& what) {
  if (std::exchange(wrong_peer_, what) != what) tell(Notice::Level::kWarning, what);
}

void PeerLink::tell(Notice::Level level, std::string text) {
  if (options_.notice) options_.notice({level, std::move(text)});
}

void PeerLink::lost(const std::string& problem) {
  const std::string peer = "node " + std::to_string(peer_.value);
  if (state_ == State::kConnected) {
    trace_.emit(kLost, peer_.value);
    is_missed_ = true;
    tell(Notice::Level::kWarning, "has lost its connection to " + peer);
  } else if (!problem.empty() && failures_ >= kFailuresToTell && !std::exchange(is_missed_, true)) {
    tell(Notice::Level::kWarning, "cannot reach " + peer + ": " + problem);
  }
  // Something else listens at this address.
  if (state_ == State::kDialling && socket_) {
    std::rotate(endpoints_.begin(), std::next(endpoints_.begin()), endpoints_.end());
  }
  drop_socket();
  pause();
}

// Half of the pause is fixed, half drawn, so that nodes that lost each other together do not dial
// in step.
void PeerLink::pause() {
  state_ = State::kPausing;
  const std::int64_t whole =
      std::min(kPauseMaxMs, kPauseMinMs << std::min(failures_, kDoublingsMax));
  const auto jitter = static_cast<std::int64_t>(random_.below(
      Key("asio.redial").with(peer_).with(attempts_), static_cast<std::uint64_t>(whole)));
  ++failures_;
  timer_.expires_after(std::chrono::milliseconds(whole / 2 + jitter / 2 + 1));
  timer_.async_wait([self = shared_from_this(), attempt = attempts_](error_code cancelled) {
    if (cancelled || self->state_ != State::kPausing || self->attempts_ != attempt) return;
    self->dial();
  });
}

void PeerLink::dial_now_if_waiting() {
  if (state_ == State::kPausing) dial();
}

void PeerLink::move_to(const Address& address) {
  if (address == address_ || state_ == State::kClosed) return;
  address_ = address;
  endpoints_.clear();
  looking_up_ = false;  // whatever comes is of the old one
  failures_ = 0;
  drop_socket();
  dial();
}

void PeerLink::close() {
  state_ = State::kClosed;
  timer_.cancel();
  drop_socket();
}

}  // namespace plumbline::real
