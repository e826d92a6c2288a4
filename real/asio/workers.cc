#include "real/asio/workers.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "nodes/fiber/fiber.h"
#include "nodes/fiber/turns.h"
#include "real/asio/machine_cores.h"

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

// There are more turns than threads, so that a thread need not wait for the event loop.
struct AsioWorkers::Lane {
  explicit Lane(ClientWork kind)
      : threads(kind == ClientWork::kPassword ? usable_cores() : 4),
        turns(threads * (kind == ClientWork::kShort ? 64 : 2)),
        pool(static_cast<int>(threads)) {}

  const std::size_t threads;
  fiber::Turns turns;
  WorkerPool pool;
};

AsioWorkers::AsioWorkers(std::shared_ptr<Life> life) : life_(std::move(life)) {}

AsioWorkers::~AsioWorkers() = default;

void AsioWorkers::run(Yield& yield, UniqueFunction<void()> call) {
  run_in(calls_, yield, std::move(call));
}

bool AsioWorkers::run_for_client(Yield& yield, ClientWork kind, const Cancellation& cancellation,
                                 UniqueFunction<void()> call) {
  if (!yield.can_suspend())
    return Workers::run_for_client(yield, kind, cancellation, std::move(call));
  std::unique_ptr<Lane>& lane = lanes_.at(static_cast<std::size_t>(kind));
  if (!lane) lane = std::make_unique<Lane>(kind);
  const auto turn = lane->turns.take(yield, cancellation);
  if (!turn) return false;
  bool is_awaited = false;
  run_in(lane->pool, yield, [&] {
    is_awaited = !cancellation.is_cancelled();
    if (is_awaited) call();
  });
  return is_awaited;
}

void AsioWorkers::run_in(WorkerPool& pool, Yield& yield, UniqueFunction<void()> call) {
  if (!yield.can_suspend()) return call();
  WorkerCall waiting(std::move(call));
  auto stays = boost::asio::make_work_guard(life_->loop());
  pool.submit([&waiting, waker = yield.waker(), life = life_, stays = std::move(stays)]() mutable {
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
