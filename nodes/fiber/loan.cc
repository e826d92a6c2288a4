#include "nodes/fiber/loan.h"

#include <algorithm>
#include <array>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/world/memory_budget.h"

namespace plumbline {

Loan::Loan(ConnectionThreads& threads, Stream& stream)
    : threads_(threads), stream_(stream), movable_(dynamic_cast<MovableStream&>(stream)) {}

// -- On the loop.

void Loan::begin(std::unique_ptr<Loan> loan) {
  Loan& self = *loan;
  self.movable_.leave();
  self.thread_ = self.threads_.add(std::move(loan));
  self.send_to_thread([](Loan&) {});
}

void Loan::send_to_thread(Message message) {
  ++messages_sent_;
  threads_.send_to_thread(thread_, {this, std::move(message)});
}

void Loan::recall() {
  if (!std::exchange(is_recalled_, true)) send_to_thread([](Loan& self) { self.ask_to_return(); });
}

void Loan::reset() {
  send_to_thread([](Loan& self) {
    self.stream_.reset();
    self.lose();
    self.has_ended_ = true;
  });
}

void Loan::abandon() {
  send_to_thread([](Loan& self) { self.is_abandoned_ = true; });
}

// Messages keep their order. So if the thread had taken all of them when it parked, it will never
// touch this loan again, and all its own messages have arrived.
void Loan::take_back(std::uint64_t messages_taken) {
  if (messages_taken == messages_sent_) end();
}

void Loan::end() {
  if (is_running_) movable_.leave();  // the node has ended
  movable_.join(kLoop);
  on_return(has_ended_);
  threads_.remove(*this, thread_);
}

// -- On the thread.

void Loan::send_to_loop(Message message) {
  threads_.send_to_loop(thread_, {this, std::move(message)});
}

void Loan::take_on_thread(Message& message) {
  ++messages_taken_;
  if (!std::exchange(is_running_, true)) {
    movable_.join(thread_);
    reader_ = tasks().spawn("connection input", [this](Yield& yield) { read_input(yield); });
    tasks().spawn("connection output", [this](Yield& yield) { write_output(yield); });
  }
  message(*this);
  wake();
}

void Loan::wake() {
  std::exchange(waiting_writer_, {}).wake();
  if (input_bytes_max() != 0) std::exchange(waiting_reader_, {}).wake();
}

// The loop meets the end of the input, or the error, again when the connection has returned.
void Loan::read_input(Yield& yield) {
  std::array<char, MemoryBudget::kBufferBytes> chunk;
  for (;;) {
    const std::size_t most = std::min(input_bytes_max(), chunk.size());
    if (most == 0) {
      waiting_reader_ = yield.rest();
      return;
    }
    if (threads_.rest_if_full(thread_, yield)) return;
    const Result<std::size_t> size = stream_.read_or_rest(yield, {chunk.data(), most});
    if (yield.rests()) return;
    if (!size) lose();
    if (size && *size == 0 && !has_ended_) end_input();
    if (!size || *size == 0) break;
    receive({chunk.data(), *size});
    threads_.count_input(thread_, *size);
  }
  has_ended_ = true;
  wake();
}

// This task never suspends within a write, so a client that does not read holds no stack.
void Loan::write_output(Yield& yield) {
  while (!is_abandoned_) {
    if (writing_ == 0) {
      output_ = take_output();
      writing_ = output_.size();
    }
    if (writing_ == 0) break;
    const Status written = movable_.write_or_rest(yield, output_);
    if (yield.rests()) break;
    writing_ = 0;
    if (written) continue;
    lose();
    has_ended_ = true;
  }
  pause_output(writing_);
  const bool is_ready = (should_return_ || has_ended_) && writing_ == 0 && can_park();
  if (is_abandoned_ || is_ready) return park();
  waiting_writer_ = yield.rest();
}

void Loan::park() {
  PLUMB_ASSERT(is_running_);
  is_running_ = false;
  tasks().cancel(reader_);
  on_park();
  movable_.leave();
  send_to_loop([taken = messages_taken_](Loan& self) { self.take_back(taken); });
}

}  // namespace plumbline
