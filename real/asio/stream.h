#pragma once

#include <memory>

#include "nodes/world/stream_origin.h"
#include "nodes/world/streams.h"
#include "real/asio/endpoints.h"
#include "real/asio/life.h"

namespace plumbline::real {

// One end of a TCP connection. It never hands a buffer to the loop: each call tries at once, and
// when the kernel has nothing (or no room) the fiber waits for readiness. So a fiber may be unwound
// at any wait, and no buffer of its stack is left behind in an operation.
class AsioStream : public Stream, public KnowsOrigin {
 public:
  // REQUIRES: `socket` is connected and went through prepare().
  AsioStream(std::shared_ptr<Life> life, Tcp::socket socket,
             StreamOrigin origin = StreamOrigin::kRemote)
      : life_(std::move(life)), socket_(std::move(socket)), origin_(origin) {}
  ~AsioStream() override;

  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    return yield.run_steps([&] { return read_or_rest(yield, into); });
  }
  Result<std::size_t> read_or_rest(Yield& yield, std::span<char> into) override;
  Status write(Yield& yield, BytesView bytes) override;
  void finish_writing() override;
  void reset() override;
  StreamOrigin origin() const override { return origin_; }

  // Finishes writing after as much of `last` as the kernel takes without a wait.
  void finish_writing_with(BytesView last);
  // Ends the connection, and leaves it to the kernel to deliver what was written.
  void close();

 private:
  Error broken(const char* call, const boost::system::error_code& why);
  void wake_when(Tcp::socket::wait_type what, const fiber::Waker& waker);
  void give_others_a_turn(Yield& yield);
  bool peer_finished();

  std::shared_ptr<Life> life_;
  Tcp::socket socket_;
  const StreamOrigin origin_;
  bool broken_ = false;  // stays so: the kernel reports a reset only once
  bool finished_writing_ = false;
  bool drained_ = false;  // the last read has taken all that had arrived
  bool has_waited_for_turn_ = false;
  int turns_without_wait_ = 0;
};

}  // namespace plumbline::real
