#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "nodes/fiber/fiber.h"
#include "nodes/world/streams.h"

namespace plumbline {

class Loan;

// A node's loop, or one of its connection threads, whose numbers begin at 1.
using ThreadNumber = std::size_t;
inline constexpr ThreadNumber kLoop = 0;

// Implemented by streams that can pass from one thread of their node to another.
class MovableStream {
 public:
  virtual ~MovableStream() = default;
  // False while the stream needs the loop, as a handshake does.
  virtual bool can_leave() const = 0;
  // Wakes a resting reader. No thread may use the stream until join(). REQUIRES: no call of the
  // stream is suspended.
  virtual void leave() = 0;
  // Called by that thread.
  virtual void join(ThreadNumber thread) = 0;
  // As Stream::write(), but it removes from `bytes` what it has taken. If it rests (Yield::rest),
  // the caller must call it again, even with no bytes left.
  virtual Status write_or_rest(Yield& yield, Bytes& bytes) = 0;
};

// The port to the threads that serve the clients' connections of a busy node. README.md describes
// how a connection moves. This class has the batches and their bound; `sim` and `real/asio` supply
// the threads. Unless a function names another thread, only the loop calls it.
class ConnectionThreads {
 public:
  using Message = UniqueFunction<void(Loan&)>;
  // Each connection keeps this for note_answer().
  struct Answers {
    std::uint64_t count = 0;
    std::uint64_t last = 0;  // its number among all answers of the node
  };

  explicit ConnectionThreads(std::size_t count);
  virtual ~ConnectionThreads();
  ConnectionThreads(const ConnectionThreads&) = delete;
  ConnectionThreads& operator=(const ConnectionThreads&) = delete;

  // May be zero.
  std::size_t count() const { return lanes_.size(); }
  std::size_t connections_of(ThreadNumber thread) const { return lanes_[thread - 1].loop.loans; }
  // Since the start of the node. A simulated thread takes no time.
  virtual Duration busy_time(ThreadNumber thread) const = 0;
  // Counts an answer or an event. Returns whether its connection should be on a thread.
  virtual bool note_answer(Answers& of_connection, bool is_on_thread) = 0;

 protected:
  // Only that thread may use the result.
  virtual Tasks& tasks_of(ThreadNumber thread) = 0;
  // Called by `from`. Calls between two threads keep their order. If both are the same, the call
  // comes after the work that is ready there. No call is made after the node has ended.
  virtual void post(ThreadNumber from, ThreadNumber to, UniqueFunction<void()> call) = 0;
  // Posts the messages for the threads now, instead of after the loop's present work.
  void flush();
  // Takes all connections back. REQUIRES: the threads and the node's tasks have ended, and the node
  // is not destroyed yet.
  void end_loans();

 private:
  friend class Loan;

  struct Letter {
    Loan* loan = nullptr;
    Message message;
  };
  struct Batch {
    std::vector<Letter> letters;
    std::size_t bytes = 0;  // that a thread has read for these letters
  };
  // Each of these has cache lines of its own, and belongs to one thread.
  struct alignas(64) LoopEnd {
    Batch batch;
    std::size_t loans = 0;
    std::size_t unconfirmed = 0;  // bytes that it has taken without telling the thread
  };
  struct alignas(64) ThreadEnd {
    Batch batch;
    std::size_t unconfirmed = 0;       // bytes that it has read, and the loop may not have taken
    std::deque<fiber::Waker> readers;  // they wait until the port is not full
  };
  struct Lane {
    LoopEnd loop;
    ThreadEnd thread;
  };

  // Owns the loan until remove(). Returns the thread with the fewest connections.
  ThreadNumber add(std::unique_ptr<Loan> loan);
  void remove(Loan& loan, ThreadNumber thread);
  void send_to_thread(ThreadNumber thread, Letter letter);
  void flush_to_thread(ThreadNumber thread);
  void take_on_loop(ThreadNumber thread, Batch batch);

  // Called by that thread.
  void send_to_loop(ThreadNumber thread, Letter letter);
  void count_input(ThreadNumber thread, std::size_t bytes);
  bool rest_if_full(ThreadNumber thread, Yield& yield);
  void wake_readers(ThreadNumber thread);

  const std::size_t bytes_max_;  // from one thread, that the loop has not taken
  std::vector<Lane> lanes_;
  std::map<std::uint64_t, std::unique_ptr<Loan>> loans_;  // by number
  std::uint64_t last_loan_ = 0;
};

}  // namespace plumbline
