#include "real/partition/blocking_client.h"

#include <future>
#include <utility>

#include "real/asio/asio_world.h"

namespace plumbline::partition {

// A world without a directory and without a port always opens.
BlockingClient::BlockingClient(Client::Options options, Duration timeout)
    : timeout_(timeout),
      asio_(std::move(*real::AsioWorld::open(loop_, {}, silent_))),
      client_(asio_->world(), std::move(options)),
      thread_([this] {
        loop_.run();
        asio_->stop();
      }) {}

// The stop is posted, because the loop may not run yet.
BlockingClient::~BlockingClient() {
  loop_.post([this] { loop_.stop(); });
}

void BlockingClient::run(const std::function<void(Yield&, Instant)>& task) {
  World& world = asio_->world();
  const auto done = std::make_shared<std::promise<void>>();
  const std::future<void> returned = done->get_future();
  loop_.post([&, done] {
    world.tasks.spawn("call", [&, done](Yield& yield) {
      task(yield, world.clock.now() + timeout_);
      done->set_value();
    });
  });
  returned.wait();
}

}  // namespace plumbline::partition
