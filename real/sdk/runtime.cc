#include "real/sdk/runtime.h"

#include <pthread.h>
#include <semaphore.h>

#include <exception>
#include <stdexcept>
#include <utility>

#include "nodes/fiber/leak_roots.h"
#include "real/asio/worker_pool.h"
#include "real/sdk/published_view.h"

namespace plumbline::sdk {
namespace {

Runtime* last_runtime = nullptr;

// The end of a task. Unlike a condition variable, a semaphore has no lock that a signal handler
// could find taken.
struct Completion {
  Completion() { sem_init(&done, /*pshared=*/0, 0); }
  ~Completion() { sem_destroy(&done); }
  Completion(const Completion&) = delete;
  Completion& operator=(const Completion&) = delete;

  void wait() {
    while (sem_wait(&done) != 0) continue;  // a signal has interrupted the wait
  }

  sem_t done;
  std::exception_ptr failure;
};

// Null unless the loop is paused. process_mutex() guards it.
std::shared_ptr<Completion> resume_after_fork;

// The loop may be in a fiber when the program ends, and Asio keeps memory on the thread's stack.
void add_own_stack_as_leak_root() {
  pthread_attr_t thread;
  if (pthread_getattr_np(pthread_self(), &thread) != 0) return;
  void* stack = nullptr;
  std::size_t bytes = 0;
  pthread_attr_getstack(&thread, &stack, &bytes);
  pthread_attr_destroy(&thread);
  fiber::add_leak_root(stack, bytes);
}

}  // namespace

BlockedSignals::BlockedSignals() {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before_);
}

BlockedSignals::~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

std::mutex& process_mutex() {
  static std::mutex mutex;
  return mutex;
}

Runtime& Runtime::of_this_process() {
  if (last_runtime != nullptr && !last_runtime->inherited_) return *last_runtime;
  if (std::exchange(last_runtime, new Runtime()) == nullptr) {
    pthread_atfork(prepare_fork, continue_in_parent, continue_in_child);
  }
  return *last_runtime;
}

World& Runtime::world_with(const std::shared_ptr<real::Ciphers>& ciphers) {
  return encrypted_worlds_.try_emplace(ciphers.get(), world(), ciphers).first->second.world();
}

// Pauses the loop. A lock of OpenSSL that it held at the fork would stay locked in the child.
void Runtime::prepare_fork() {
  process_mutex().lock();
  Runtime& runtime = *last_runtime;
  if (runtime.inherited_ || runtime.encrypted_worlds_.empty()) return;
  Completion paused;
  resume_after_fork = std::make_shared<Completion>();
  runtime.post([&paused, resume = resume_after_fork] {
    sem_post(&paused.done);
    resume->wait();
  });
  paused.wait();
}

void Runtime::continue_in_parent() {
  if (const auto resume = std::exchange(resume_after_fork, nullptr)) sem_post(&resume->done);
  process_mutex().unlock();
}

void Runtime::continue_in_child() {
  resume_after_fork = nullptr;
  last_runtime->inherited_ = true;
  PublishedView::forget_readers();
  process_mutex().unlock();
}

Runtime::Runtime() {
  auto opened = real::AsioWorld::open(loop_, {}, silent_);
  if (!opened) throw std::runtime_error("cannot start the event loop: " + opened.error().detail);
  world_ = std::move(*opened);
  real::start_thread([this] {
    add_own_stack_as_leak_root();
    loop_.run();
  }).detach();
}

void Runtime::post(UniqueFunction<void()> call) {
  const BlockedSignals blocked;
  loop_.post(std::move(call));
}

void Runtime::run(UniqueFunction<void(Yield&)> task) {
  Completion completion;
  const auto complete = [&](Yield& yield) {
    try {
      task(yield);
    } catch (const std::exception&) {
      completion.failure = std::current_exception();
    }
    sem_post(&completion.done);
  };
  post([&] { world().tasks.spawn("call", complete); });
  completion.wait();
  if (completion.failure) std::rethrow_exception(completion.failure);
}

}  // namespace plumbline::sdk
