#include "nodes/fiber/connection_threads.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/fiber/loan.h"

namespace plumbline {
namespace {

// The loop takes no more than this of all threads at a time, so that its peers, timers and disk
// have their turn soon. A short request counts as kInputBytesMin.
constexpr std::size_t kPortBytes = 256u << 10;
constexpr std::size_t kLaneBytesMin = 64u << 10;
constexpr std::size_t kInputBytesMin = 256;
constexpr int kReadersAtOnce = 64;

}  // namespace

ConnectionThreads::ConnectionThreads(std::size_t count)
    : bytes_max_(std::max(kLaneBytesMin, kPortBytes / std::max<std::size_t>(count, 1))),
      lanes_(count) {}

ConnectionThreads::~ConnectionThreads() = default;

ThreadNumber ConnectionThreads::add(std::unique_ptr<Loan> loan) {
  const auto lane = std::min_element(lanes_.begin(), lanes_.end(), [](auto& one, auto& other) {
    return one.loop.loans < other.loop.loans;
  });
  ++lane->loop.loans;
  loan->number_ = ++last_loan_;
  loans_.emplace_hint(loans_.end(), last_loan_, std::move(loan));
  return static_cast<ThreadNumber>(lane - lanes_.begin()) + 1;
}

void ConnectionThreads::remove(Loan& loan, ThreadNumber thread) {
  --lanes_[thread - 1].loop.loans;
  // Its destructor may end other loans, so the map must be whole by then.
  [[maybe_unused]] const auto ended = loans_.extract(loan.number_);
}

void ConnectionThreads::end_loans() {
  while (!loans_.empty()) loans_.begin()->second->end();
  // Unread letters may hold memory of the node's budget.
  for (Lane& lane : lanes_) lane = {};
}

// -- From the loop to a thread. The limits of each connection and the budget of memory bound this.

void ConnectionThreads::send_to_thread(ThreadNumber thread, Letter letter) {
  std::vector<Letter>& letters = lanes_[thread - 1].loop.batch.letters;
  if (letters.empty()) post(kLoop, kLoop, [this, thread] { flush_to_thread(thread); });
  letters.push_back(std::move(letter));
}

void ConnectionThreads::flush() {
  for (ThreadNumber thread = 1; thread <= count(); ++thread) flush_to_thread(thread);
}

void ConnectionThreads::flush_to_thread(ThreadNumber thread) {
  std::vector<Letter>& next = lanes_[thread - 1].loop.batch.letters;
  if (next.empty()) return;
  std::vector<Letter> letters = std::exchange(next, {});
  next.reserve(letters.size());
  post(kLoop, thread, [letters = std::move(letters)]() mutable {
    for (Letter& letter : letters) letter.loan->take_on_thread(letter.message);
  });
}

// -- From a thread to the loop.

void ConnectionThreads::send_to_loop(ThreadNumber thread, Letter letter) {
  Batch& next = lanes_[thread - 1].thread.batch;
  next.letters.push_back(std::move(letter));
  if (next.letters.size() > 1) return;
  post(thread, thread, [this, thread, &next] {
    Batch batch = std::exchange(next, {});
    next.letters.reserve(batch.letters.size());
    post(thread, kLoop, [this, thread, batch = std::move(batch)]() mutable {
      take_on_loop(thread, std::move(batch));
    });
  });
}

void ConnectionThreads::count_input(ThreadNumber thread, std::size_t bytes) {
  ThreadEnd& end = lanes_[thread - 1].thread;
  PLUMB_ASSERT(!end.batch.letters.empty(), "only a letter lets the loop confirm these bytes");
  end.batch.bytes += std::max(bytes, kInputBytesMin);
  end.unconfirmed += std::max(bytes, kInputBytesMin);
}

void ConnectionThreads::take_on_loop(ThreadNumber thread, Batch batch) {
  for (Letter& letter : batch.letters) letter.message(*letter.loan);
  std::size_t& taken = lanes_[thread - 1].loop.unconfirmed;
  taken += batch.bytes;
  if (taken < bytes_max_ / 4) return;
  post(kLoop, thread, [this, thread, bytes = std::exchange(taken, 0)] {
    lanes_[thread - 1].thread.unconfirmed -= bytes;
    wake_readers(thread);
  });
}

bool ConnectionThreads::rest_if_full(ThreadNumber thread, Yield& yield) {
  ThreadEnd& end = lanes_[thread - 1].thread;
  const bool is_full = end.unconfirmed >= bytes_max_;
  if (is_full) end.readers.push_back(yield.rest());
  return is_full;
}

// Most of thousands of readers would only find the port full again.
void ConnectionThreads::wake_readers(ThreadNumber thread) {
  ThreadEnd& end = lanes_[thread - 1].thread;
  if (end.unconfirmed >= bytes_max_) return;
  for (int i = 0; i < kReadersAtOnce && !end.readers.empty(); ++i) {
    end.readers.front().wake();
    end.readers.pop_front();
  }
  if (!end.readers.empty()) post(thread, thread, [this, thread] { wake_readers(thread); });
}

}  // namespace plumbline
