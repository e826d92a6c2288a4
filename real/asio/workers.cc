#include "real/asio/workers.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "nodes/fiber/fiber.h"

namespace plumbline::real {
namespace {

// A call on its way through a worker. Lives on the stack of the fiber that waits for it, and keeps
// that stack from being unwound before the call has ended.
class WorkerCall {
 public:
  explicit WorkerCall(UniqueFunction<void()> call) : call_(std::move(call)) {}
  ~WorkerCall() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return done_; });
  }
  WorkerCall(const WorkerCall&) = delete;
  WorkerCall& operator=(const WorkerCall&) = delete;

  void run() {
    call_();
    // Under the lock: the waiting destructor must not end before notify_one() has returned.
    const std::lock_guard lock(mutex_);
    done_ = true;
    changed_.notify_one();
  }

 private:
  UniqueFunction<void()> call_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool done_ = false;
};

}  // namespace

void AsioWorkers::run(Yield& yield, UniqueFunction<void()> call) {
  if (!yield.can_suspend()) return call();
  WorkerCall waiting(std::move(call));
  auto stays = boost::asio::make_work_guard(life_->loop());
  calls_.submit(
      [&waiting, waker = yield.waker(), life = life_, stays = std::move(stays)]() mutable {
        waiting.run();
        auto& loop = life->loop();
        boost::asio::post(loop, [waker, life = std::move(life)] { waker.wake(); });
      });
  yield.suspend();
}

void AsioWorkers::post(const void* owner, UniqueFunction<void()> job) {
  jobs_.submit(std::move(job), owner);
}

std::size_t AsioWorkers::withdraw(const void* owner) { return jobs_.withdraw(owner); }

void AsioWorkers::back_off(Duration time) {
  std::this_thread::sleep_for(std::chrono::nanoseconds(time.ns));
}

}  // namespace plumbline::real
