#include "real/asio/connection_threads.h"

#include <pthread.h>
#include <time.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <cstdlib>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "real/asio/machine_cores.h"
#include "real/asio/tasks.h"
#include "real/asio/worker_pool.h"

namespace plumbline::real {
namespace {

namespace asio = boost::asio;

// A client that connects for each request would only pay for the move.
constexpr std::uint64_t kAnswersBeforeMove = 2;
// For tests: with this variable, connections move whatever the load, and return now and then.
constexpr char kAlwaysMovesVariable[] = "PLUMB_TEST_MOVES_CONNECTIONS";
constexpr std::uint64_t kTestAnswersPerReturn = 64;
// For a benchmark of the threads on a small machine.
constexpr char kIgnoresIdleVariable[] = "PLUMB_TEST_IGNORES_IDLE_TIME";

Duration read_cpu_clock(clockid_t clock) {
  timespec used{};
  ::clock_gettime(clock, &used);
  return seconds(used.tv_sec) + nanoseconds(used.tv_nsec);
}

}  // namespace

struct AsioConnectionThreads::Thread {
  Thread(ThreadNumber number, const AsioClock& clock)
      : life(std::make_shared<Life>(loop, stacks)), tasks(life, clock, {}) {
    thread = start_thread([this, number] {
      ::pthread_setname_np(::pthread_self(), ("connections-" + std::to_string(number)).c_str());
      const auto stays = asio::make_work_guard(loop);
      loop.run();
      life->end();
      tasks.close();
    });
  }

  asio::io_context loop{1};
  fiber::StackPool stacks;
  const std::shared_ptr<Life> life;
  AsioTasks tasks;
  std::thread thread;
};

AsioConnectionThreads::AsioConnectionThreads(std::size_t count, std::shared_ptr<Life> life,
                                             const AsioClock& clock)
    : ConnectionThreads(count),
      life_(std::move(life)),
      clock_(clock),
      always_moves_(std::getenv(kAlwaysMovesVariable) != nullptr),
      ignores_idle_time_(std::getenv(kIgnoresIdleVariable) != nullptr),
      period_began_(clock.now()) {}

Result<std::unique_ptr<AsioConnectionThreads>> AsioConnectionThreads::start(
    std::size_t count, std::shared_ptr<Life> life, const AsioClock& clock) {
  std::unique_ptr<AsioConnectionThreads> all(
      new AsioConnectionThreads(count, std::move(life), clock));
  std::vector<std::shared_ptr<Life>> lives;
  try {
    for (ThreadNumber number = 1; number <= count; ++number)
      lives.push_back(all->threads_.emplace_back(std::make_unique<Thread>(number, clock))->life);
  } catch (const std::runtime_error& error) {
    return Error{Errc::kInvalid, "cannot start " + std::to_string(count) + " connection threads: " +
                                     error.what() + "; lower --connection-threads"};
  }
  all->life_->set_connection_threads(std::move(lives));
  return all;
}

AsioConnectionThreads::~AsioConnectionThreads() {
  stop();
  life_->set_connection_threads({});
}

void AsioConnectionThreads::stop() {
  flush();
  for (const auto& one : threads_) {
    // The first call follows the last messages, and the second follows the tasks that they wake.
    asio::post(one->loop, [&loop = one->loop] { asio::post(loop, [&loop] { loop.stop(); }); });
  }
  for (const auto& one : threads_) {
    if (one->thread.joinable()) one->thread.join();
  }
}

Tasks& AsioConnectionThreads::tasks_of(ThreadNumber thread) { return threads_[thread - 1]->tasks; }

void AsioConnectionThreads::post(ThreadNumber from, ThreadNumber to, UniqueFunction<void()> call) {
  if (from == kLoop && !life_->alive()) return;
  if (to != kLoop)
    return asio::post(threads_[to - 1]->loop, [call = std::move(call)]() mutable { call(); });
  asio::post(life_->loop(), [life = life_, call = std::move(call)]() mutable {
    if (life->alive()) call();
  });
}

Duration AsioConnectionThreads::busy_time(ThreadNumber thread) const {
  clockid_t clock = CLOCK_THREAD_CPUTIME_ID;
  if (thread != kLoop)
    ::pthread_getcpuclockid(threads_[thread - 1]->thread.native_handle(), &clock);
  return read_cpu_clock(clock);
}

bool AsioConnectionThreads::note_answer(Answers& of_connection, bool is_on_thread) {
  if (!life_->alive()) return false;
  // The loop has not read this request itself, but its client is just as active (sync_place.h).
  if (is_on_thread) life_->count_stream_read();
  ++answers_;
  if (always_moves_) return answers_ % kTestAnswersPerReturn != 0;
  const bool is_first_of_turn = std::exchange(turn_, life_->turns()) != life_->turns();
  if (is_first_of_turn) end_period_if_due();
  period_.add_answer(is_first_of_turn, answers_ - std::exchange(of_connection.last, answers_));
  return ++of_connection.count > kAnswersBeforeMove && load_.is_busy();
}

void AsioConnectionThreads::end_period_if_due() {
  period_.time = clock_.now() - period_began_;
  if (period_.time < LoopLoad::kPeriod) return;
  Duration used;
  for (ThreadNumber thread = kLoop; thread <= count(); ++thread) used = used + busy_time(thread);
  period_.cpu_time = used - std::exchange(cpu_time_before_, used);
  // A sandbox may hide it. Then one core counts as idle, and the load alone decides.
  const std::optional<Duration> known = ignores_idle_time_ ? std::nullopt : read_idle_time();
  const Duration idle = known.value_or(idle_time_before_ + period_.time);
  period_.idle_time = idle - std::exchange(idle_time_before_, idle);
  period_began_ = period_began_ + period_.time;
  load_.add(std::exchange(period_, {}));
}

}  // namespace plumbline::real
