#pragma once

#include <cstddef>

#include "nodes/base/time.h"
#include "nodes/base/unique_function.h"

namespace plumbline {

class Yield;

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
};

}  // namespace plumbline
