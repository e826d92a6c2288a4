#pragma once

#include <memory>

#include "nodes/fiber/connection_threads.h"
#include "nodes/world/stream_origin.h"
#include "nodes/world/streams.h"
#include "real/asio/endpoints.h"
#include "real/asio/life.h"

namespace plumbline::real {

// One end of a TCP connection. It never hands a buffer to the loop: each call tries at once, and
// when the kernel has nothing (or no room) the fiber waits for readiness. So a fiber may be unwound
// at any wait, and no buffer of its stack is left behind in an operation.
class AsioStream : public Stream, public KnowsOrigin, public MovableStream {
 public:
  // REQUIRES: `socket` is connected and went through prepare().
  AsioStream(std::shared_ptr<Life> life, Tcp::socket socket,
             StreamOrigin origin = StreamOrigin::kRemote)
      : home_(std::move(life)), life_(home_), socket_(std::move(socket)), origin_(origin) {}
  ~AsioStream() override;

  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    return yield.run_steps([&] { return read_or_rest(yield, into); });
  }
  Result<std::size_t> read_or_rest(Yield& yield, std::span<char> into) override;
  Status write(Yield& yield, BytesView bytes) override;
  void finish_writing() override;
  void reset() override;
  StreamOrigin origin() const override { return origin_; }

  bool can_leave() const override { return !broken_ && socket_.is_open(); }
  void leave() override;
  void join(ThreadNumber thread) override;
  Status write_or_rest(Yield& yield, Bytes& bytes) override;
  // Makes the call on the node's loop: at once, unless another thread has this stream.
  void call_on_loop(UniqueFunction<void()> call);

  // Finishes writing after as much of `last` as the kernel takes without a wait.
  void finish_writing_with(BytesView last);
  // Ends the connection, and leaves it to the kernel to deliver what was written.
  void close();

 private:
  Error broken(const char* call, const boost::system::error_code& why);
  void wake_when(Tcp::socket::wait_type what, const fiber::Waker& waker);
  void give_others_a_turn(Yield& yield);
  bool peer_finished();

  const std::shared_ptr<Life> home_;  // of the node's loop
  std::shared_ptr<Life> life_;        // of the thread that has this stream
  Tcp::socket socket_;
  int loose_socket_ = -1;  // between leave() and join()
  std::weak_ptr<fiber::Waker> resting_writer_;
  const StreamOrigin origin_;
  bool broken_ = false;  // stays so: the kernel reports a reset only once
  bool finished_writing_ = false;
  bool drained_ = false;  // the last read has taken all that had arrived
  bool has_waited_for_turn_ = false;
  int turns_without_wait_ = 0;
};

}  // namespace plumbline::real
