#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "nodes/base/time.h"
#include "nodes/base/unique_function.h"
#include "nodes/world/cancellation.h"

namespace plumbline {

class Yield;

// Each kind has its own threads, so it waits for no other kind.
enum class ClientWork : std::uint8_t {
  kShort,  // such as reading one key
  kScan,
  kPassword,
};
inline constexpr std::size_t kKindsOfClientWork = 3;

// Runs calls that compute or wait for the disk for long, such as those of a storage engine, while
// the node's tasks go on.
//
// On a real machine such calls run in other threads, several at a time. So they must not touch what
// a task or another call may use meanwhile. Of the node's ports they may use this one, Clock,
// Random and Disk, always with Yield::never(). In the simulator a call runs in one piece, and the
// time that it takes on the disk occupies no task.
class Workers {
 public:
  virtual ~Workers() = default;
  // Suspends until `call` has returned. The call may refer to the stack of this fiber, which is not
  // unwound before the call has ended. With Yield::never(), the caller itself runs `call`.
  virtual void run(Yield& yield, UniqueFunction<void()> call) = 0;
  // Runs `job` later. Jobs begin in the order of these calls. `owner` is for withdraw().
  virtual void post(const void* owner, UniqueFunction<void()> job) = 0;
  // Destroys the jobs of this owner that have not begun, and returns their number.
  virtual std::size_t withdraw(const void* owner) = 0;
  // A job that has failed calls this before it tries again. It blocks the job's thread, if the job
  // has one of its own.
  virtual void back_off(Duration) {}
  // As run(), for work of which clients can ask any amount. It never delays a call of run(), and so
  // not the log's commands. False: it was cancelled, and `call` has not run.
  virtual bool run_for_client(Yield& yield, ClientWork /*kind*/, const Cancellation& cancellation,
                              UniqueFunction<void()> call) {
    if (cancellation.is_cancelled()) return false;
    run(yield, std::move(call));
    return true;
  }
};

}  // namespace plumbline
