#pragma once

#include <signal.h>

#include <map>
#include <memory>
#include <mutex>

#include "nodes/trace/trace.h"
#include "real/asio/asio_world.h"
#include "real/asio/encrypted_world.h"
#include "real/asio/loop.h"

namespace plumbline::sdk {

// Delays the signals of this thread. A handler may call the client, so it must not interrupt a
// thread that holds one of the client's locks.
class BlockedSignals {
 public:
  BlockedSignals();
  ~BlockedSignals();
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;

 private:
  sigset_t before_;
};

// Guards what a child continues with after fork(), which waits for this mutex. Lock it only while
// signals are blocked, and never on the event loop.
std::mutex& process_mutex();

// The event loop that all namespaces of a process share, with its thread. It is never destroyed, so
// destructors of static objects may use the client.
class Runtime {
 public:
  // Starts one if this process has none. REQUIRES: the caller holds process_mutex().
  static Runtime& of_this_process();

  // True in a child after fork(), where the thread does not exist.
  bool is_inherited() const { return inherited_; }
  // Only for the thread of the loop.
  World& world() { return world_->world(); }
  // The same, with TLS. REQUIRES: the thread that waits for this task holds process_mutex().
  World& world_with(const std::shared_ptr<real::Ciphers>& ciphers);

  void post(UniqueFunction<void()> call);
  // Runs a task on the loop and waits for its end, without a lock. Throws what the task throws.
  void run(UniqueFunction<void(Yield&)> task);

 private:
  Runtime();
  static void prepare_fork();
  static void continue_in_parent();
  static void continue_in_child();

  real::EventLoop loop_;
  trace::NullSink silent_;
  std::unique_ptr<real::AsioWorld> world_;
  std::map<const real::Ciphers*, real::EncryptedWorld> encrypted_worlds_;
  bool inherited_ = false;
};

}  // namespace plumbline::sdk
