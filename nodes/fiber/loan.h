#pragma once

#include <cstdint>
#include <memory>

#include "nodes/fiber/connection_threads.h"
#include "nodes/fiber/sync.h"

namespace plumbline {

// A connection while a connection thread has it. This class moves its bytes and brings it back; a
// subclass adds the protocol. Each member belongs either to the loop or to the thread, and the two
// exchange only messages.
//
// The thread runs the connection only while all is well. After the end of its input, an error or a
// recall, it parks the connection as soon as all output has left. The loop then takes it back,
// unless a further message is on its way. Such a message starts the connection again.
class Loan {
 public:
  Loan(ConnectionThreads& threads, Stream& stream);
  virtual ~Loan() = default;
  Loan(const Loan&) = delete;
  Loan& operator=(const Loan&) = delete;

  // Passes the stream to a thread. The loan is destroyed after on_return().
  // REQUIRES: MovableStream::can_leave(), and no call of the stream is suspended.
  static void begin(std::unique_ptr<Loan> loan);

  void recall();
  void reset();
  // Drops the output that has not left, and returns the stream. No further message may follow.
  void abandon();

 protected:
  using Message = ConnectionThreads::Message;

  // -- On the loop.
  void send_to_thread(Message message);
  // `has_ended`: the thread has met the end of the input or an error, which the loop must see too.
  virtual void on_return(bool has_ended) = 0;

  // -- On the thread.
  void send_to_loop(Message message);
  // Call this when there may be output, or room for input.
  void wake();
  void ask_to_return() { should_return_ = true; }
  Tasks& tasks() { return threads_.tasks_of(thread_); }

  virtual std::size_t input_bytes_max() const = 0;
  // REQUIRES: it sends a message to the loop.
  virtual void receive(BytesView bytes) = 0;
  // The client has finished writing. The loop sees that too when the connection has returned.
  virtual void end_input() {}
  // The connection has broken, so no further output can leave.
  virtual void lose() = 0;
  virtual Bytes take_output() = 0;
  // No more can be written for now. The client has not taken the last `blocked` bytes of output.
  virtual void pause_output(std::size_t blocked) = 0;
  // False while the protocol has state that cannot return.
  virtual bool can_park() const { return true; }
  virtual void on_park() {}

 private:
  friend class ConnectionThreads;

  void take_on_thread(Message& message);
  void read_input(Yield& yield);
  void write_output(Yield& yield);
  void park();
  void take_back(std::uint64_t messages_taken);
  void end();

  ConnectionThreads& threads_;
  Stream& stream_;
  MovableStream& movable_;
  ThreadNumber thread_ = kLoop;

  // Of the loop.
  std::uint64_t number_ = 0;
  std::uint64_t messages_sent_ = 0;
  bool is_recalled_ = false;

  // Of the thread.
  alignas(64) std::uint64_t messages_taken_ = 0;
  bool is_running_ = false;
  bool should_return_ = false;
  bool has_ended_ = false;
  bool is_abandoned_ = false;
  TaskId reader_;
  fiber::Waker waiting_reader_;  // until the protocol takes input again
  fiber::Waker waiting_writer_;
  Bytes output_;
  std::size_t writing_ = 0;  // the size of the output that the stream has not taken completely
};

}  // namespace plumbline
