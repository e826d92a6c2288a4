#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "nodes/fiber/connection_threads.h"
#include "nodes/fiber/sync.h"
#include "nodes/world/certified_stream.h"
#include "nodes/world/stream_origin.h"
#include "nodes/world/world.h"

namespace plumbline {

class LendableStream;

// Implemented by a LendableStream, and by wrappers that let a protocol lend what they wrap.
class HasLendable {
 public:
  virtual ~HasLendable() = default;
  // May be null.
  virtual LendableStream* lendable() = 0;
};

inline LendableStream* lendable_of(Stream& stream) {
  auto* const has = dynamic_cast<HasLendable*>(&stream);
  return has == nullptr ? nullptr : has->lendable();
}

// A client's connection, whose socket and TLS move to a connection thread while the node is busy.
// Its user notices nothing of that. A protocol whose parser should move too takes control.
class LendableStream final : public CertifiedStream, public KnowsOrigin, public HasLendable {
 public:
  // Returns `stream` itself if it cannot move, or if the node has no connection threads.
  static std::unique_ptr<Stream> wrap(World& world, std::unique_ptr<Stream> stream);

  LendableStream(ConnectionThreads& threads, std::unique_ptr<Stream> inner);
  ~LendableStream() override;

  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    return yield.run_steps([&] { return read_or_rest(yield, into); });
  }
  Result<std::size_t> read_or_rest(Yield& yield, std::span<char> into) override;
  Status write(Yield& yield, BytesView bytes) override;
  void finish_writing() override;
  void reset() override;
  std::string peer_name() const override;
  StreamOrigin origin() const override { return origin_; }
  LendableStream* lendable() override { return this; }

  // -- For a protocol with a Loan of its own, which it must keep alive with this stream.
  void take_control() { is_controlled_ = true; }
  ConnectionThreads& threads() { return threads_; }
  Stream& inner() { return *inner_; }
  // Call this for each answer or event. It recalls the connection when the node is calm.
  void note_answer();
  bool should_leave() const;
  // REQUIRES: should_leave(). The caller does not read or write until take_back().
  void lend(std::unique_ptr<Loan> loan);
  void take_back(bool has_ended);
  // Wrappers of this stream do not see the bytes of such a loan, so it passes their number here.
  std::function<void(std::size_t received, std::size_t sent)> count_bypassed;

 private:
  class LoanOfBytes;

  std::size_t take_input(std::span<char> into);

  ConnectionThreads& threads_;
  std::unique_ptr<Stream> inner_;  // a thread has it while there is a loan
  const MovableStream& movable_;
  const StreamOrigin origin_;
  std::string peer_name_;  // while there is a loan
  Loan* loan_ = nullptr;
  ConnectionThreads::Answers answers_;
  int open_calls_ = 0;  // of the inner stream
  bool is_controlled_ = false;
  bool wants_thread_ = false;
  bool has_ended_ = false;  // in either direction; it then stays on the loop
  bool has_finished_ = false;
  bool was_reset_ = false;

  Bytes input_;                  // that a thread has read
  std::size_t taken_input_ = 0;  // for which the thread may not read on yet
  std::size_t unsent_ = 0;       // as far as the loop knows
  fiber::Event has_input_;
  fiber::Event has_sent_;
};

}  // namespace plumbline
