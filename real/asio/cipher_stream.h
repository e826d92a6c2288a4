#pragma once

#include <memory>
#include <optional>
#include <string>

#include "nodes/fiber/sync.h"
#include "nodes/world/certified_stream.h"
#include "nodes/world/clock.h"
#include "nodes/world/stream_origin.h"
#include "nodes/world/time_limit.h"
#include "real/asio/cipher.h"
#include "real/asio/life.h"
#include "real/asio/stream.h"

namespace plumbline::real {

// What the encrypted streams of a node share.
struct Handshakes {
  Handshakes(std::shared_ptr<Life> its_life, Tasks& its_tasks, const Clock& its_clock)
      : life(std::move(its_life)), tasks(its_tasks), clock(its_clock) {
    turn.push(true);
  }

  std::shared_ptr<Life> life;
  Tasks& tasks;
  const Clock& clock;
  // A step of a handshake computes for a millisecond or more. Accepted connections take one step in
  // each turn of the loop, so that a thousand new clients do not delay a heartbeat.
  fiber::Channel<bool> turn;
};

// An encrypted connection. One fiber may read while another one writes.
//
// The first call that suspends makes the handshake, so a listener never waits for one. It breaks
// the connection if that takes more than 10 s.
class CipherStream : public CertifiedStream, public KnowsOrigin, public MovableStream {
 public:
  struct Peer {
    Ciphers::Side side = Ciphers::Side::kAccepting;  // of this end
    Address address;
  };

  // `cipher` is one of `ciphers`, and may have made its handshake. `handshakes` outlives this.
  CipherStream(std::unique_ptr<AsioStream> inner, std::unique_ptr<Cipher> cipher,
               std::shared_ptr<Ciphers> ciphers, Handshakes& handshakes, Peer peer);
  ~CipherStream() override;

  Status shake_hands(Yield& yield);

  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    return yield.run_steps([&] { return read_or_rest(yield, into); });
  }
  Result<std::size_t> read_or_rest(Yield& yield, std::span<char> into) override;
  Status write(Yield& yield, BytesView bytes) override;
  void finish_writing() override;
  void reset() override;
  std::string peer_name() const override;
  StreamOrigin origin() const override { return inner_->origin(); }

  // The handshake stays on the loop, and so do the node's certificates and their reloads.
  bool can_leave() const override { return is_established_ && !failure_ && inner_->can_leave(); }
  void leave() override;
  void join(ThreadNumber thread) override;
  Status write_or_rest(Yield& yield, Bytes& bytes) override;

 private:
  // These and receive() may rest.
  Status continue_handshake(Yield& yield);
  Status exchange_handshake(Yield& yield);
  Result<bool> take_step(Yield& yield);
  // Passes bytes from the socket to the cipher. False: the peer has closed its end.
  Result<bool> receive(Yield& yield);
  void deliver_alert(Yield& yield);
  void send_end();
  void end_when_revoked();
  // Tells the operator, and makes all later calls fail.
  Error fail(const std::string& reason);

  const std::unique_ptr<AsioStream> inner_;
  const std::unique_ptr<Cipher> cipher_;
  const std::shared_ptr<Ciphers> ciphers_;
  Handshakes& handshakes_;
  const Peer peer_;
  const Instant opened_ = handshakes_.clock.now();
  fiber::Mutex handshake_;
  std::optional<TimeLimit> handshake_limit_;
  fiber::Event handshake_ended_;  // a writer may end it while the reader rests
  bool awaits_peer_ = false;      // the handshake needs further bytes for its next step
  std::optional<Error> failure_;
  Bytes unsent_;  // encrypted by write_or_rest()
  bool is_on_loop_ = true;
  bool is_established_ = false;
  bool has_received_ = false;
  bool was_reset_ = false;
  bool has_finished_ = false;
  bool peer_has_finished_ = false;
};

}  // namespace plumbline::real
