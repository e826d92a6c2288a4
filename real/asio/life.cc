#include "real/asio/life.h"

#include <algorithm>
#include <boost/asio/post.hpp>

namespace plumbline::real {
namespace {

constexpr std::size_t kClientBytesPerTurn = 256 << 10;
constexpr std::size_t kReadsPerTurn = 1024;
constexpr int kLaterReadersPerTurn = 16;

}  // namespace

Life::Life(boost::asio::io_context& loop, fiber::StackPool& stacks)
    : loop_(loop), scheduler_(stacks, [this] { pump_soon(); }) {}

void Life::pump_soon() {
  boost::asio::post(loop_, [life = shared_from_this()] {
    life->client_bytes_ = 0;
    ++life->turns_;
    life->scheduler_.run_ready();
  });
}

void Life::count_client_bytes(std::size_t bytes) {
  client_bytes_ += std::max(bytes, kClientBytesPerTurn / kReadsPerTurn);
}

bool Life::has_read_enough() const { return client_bytes_ >= kClientBytesPerTurn; }

void Life::read_later(const fiber::Waker& reader) {
  if (later_readers_.empty()) wake_readers_soon();
  later_readers_.push_back(reader);
}

void Life::wake_readers_soon() {
  boost::asio::post(loop_, [life = shared_from_this()] {
    std::deque<fiber::Waker>& readers = life->later_readers_;
    for (int i = 0; i < kLaterReadersPerTurn && !readers.empty(); ++i) {
      readers.front().wake();
      readers.pop_front();
    }
    if (!readers.empty()) life->wake_readers_soon();
  });
}

void Life::give_way(Yield& yield) {
  boost::asio::post(loop_, [life = shared_from_this(), waker = yield.waker()] { waker.wake(); });
  yield.suspend();
}

void Life::freeze() {
  alive_ = false;
  scheduler_.freeze();
}

void Life::end() {
  freeze();
  scheduler_.end_all();
}

}  // namespace plumbline::real
