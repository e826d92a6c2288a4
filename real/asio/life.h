#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "nodes/fiber/fiber.h"

namespace plumbline::real {

// What pending operations of the kernel and of other threads share with the node that began them. A
// completion that finds its node dead wakes nobody; one that outlives the AsioWorld still finds
// this. Only loop(), alive() and connection_thread() may be called from other threads.
class Life : public std::enable_shared_from_this<Life> {
 public:
  // REQUIRES: made by std::make_shared; `stacks` lives until end() has returned.
  Life(boost::asio::io_context& loop, fiber::StackPool& stacks);

  boost::asio::io_context& loop() { return loop_; }
  fiber::Scheduler& scheduler() { return scheduler_; }
  bool alive() const { return alive_; }
  void count_stream_read() { ++stream_reads_; }
  std::uint64_t stream_reads() const { return stream_reads_; }
  // All clients together get a limited number of bytes read in one turn of the loop, so that peers,
  // timers and the disk have their turn soon. The other readers rest, and are woken in order.
  void count_client_bytes(std::size_t bytes);
  bool has_read_enough() const;
  void read_later(const fiber::Waker& reader);
  // Each run of the ready fibers is a turn.
  std::uint64_t turns() const { return turns_; }
  // The same for each of the node's connection threads. REQUIRES: none of them runs while it is
  // set.
  void set_connection_threads(std::vector<std::shared_ptr<Life>> threads) {
    threads_ = std::move(threads);
  }
  const std::shared_ptr<Life>& connection_thread(std::size_t number) const {
    return threads_.at(number - 1);
  }
  // Runs what is due on the loop, other fibers included, before this fiber goes on.
  void give_way(Yield& yield);
  // The node fell silent: no port has an effect any more, and no fiber runs on from its next wait.
  void freeze();
  // Also unwinds every fiber. Not from inside a fiber.
  void end();

 private:
  void pump_soon();
  void wake_readers_soon();

  boost::asio::io_context& loop_;
  std::atomic<bool> alive_ = true;
  std::uint64_t stream_reads_ = 0;
  std::size_t client_bytes_ = 0;
  std::uint64_t turns_ = 0;
  std::vector<std::shared_ptr<Life>> threads_;
  std::deque<fiber::Waker> later_readers_;
  fiber::Scheduler scheduler_;
};

}  // namespace plumbline::real
