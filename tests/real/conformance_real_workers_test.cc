#include <atomic>
#include <future>
#include "real/asio/machine_cores.h"
#include "tests/conformance/workers_conformance.h"
#include "tests/real/conformance_real_world.h"

namespace plumbline::conformance {

using real::RealConformanceWorld;
INSTANTIATE_TYPED_TEST_SUITE_P(Real, WorkersConformance, RealConformanceWorld);

TEST(RealWorkers, ScansAndPasswordsDelayNoOtherKindAndAreDroppedWithTheirClient) {
  RealConformanceWorld machine;
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future();
  const Cancellation cancellation = Cancellation::make();
  const unsigned threads = 4 + real::usable_cores();
  std::atomic<unsigned> begun = 0;
  for (unsigned i = 0; i < 10 * threads; ++i) {
    machine.spawn(0, [&, i](Yield& yield, World& world) {
      const ClientWork kind = i % 2 == 0 ? ClientWork::kScan : ClientWork::kPassword;
      world.workers.run_for_client(yield, kind, cancellation, [&begun, released] {
        ++begun;
        released.wait();
      });
    });
  }
  machine.spawn(0, [&](Yield& yield, World& world) {
    while (begun < threads) world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1));
    world.workers.run(yield, [] {});
    EXPECT_TRUE(world.workers.run_for_client(yield, ClientWork::kShort, {}, [] {}));
    cancellation.cancel();
    release.set_value();
  });
  ASSERT_TRUE(machine.run());
  EXPECT_EQ(begun, threads);
}

}  // namespace plumbline::conformance
