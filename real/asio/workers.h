#pragma once

#include <array>
#include <memory>

#include "nodes/world/workers.h"
#include "real/asio/life.h"
#include "real/asio/worker_pool.h"

namespace plumbline::real {

// The Workers of one world. Calls that a fiber waits for and posted jobs have threads of their own,
// so that a read does not wait for a compaction.
class AsioWorkers : public Workers {
 public:
  explicit AsioWorkers(std::shared_ptr<Life> life);
  ~AsioWorkers() override;

  void run(Yield& yield, UniqueFunction<void()> call) override;
  void post(const void* owner, UniqueFunction<void()> job) override;
  std::size_t withdraw(const void* owner) override;
  void back_off(Duration time) override;
  bool run_for_client(Yield& yield, ClientWork kind, const Cancellation& cancellation,
                      UniqueFunction<void()> call) override;

 private:
  struct Lane;

  void run_in(WorkerPool& pool, Yield& yield, UniqueFunction<void()> call);

  std::shared_ptr<Life> life_;
  WorkerPool calls_{4};
  WorkerPool jobs_{2};
  std::array<std::unique_ptr<Lane>, kKindsOfClientWork> lanes_;  // made at their first use
};

}  // namespace plumbline::real
