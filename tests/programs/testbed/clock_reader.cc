// A system whose node asks the machine for the time.

#include <ctime>

#include "scenarios/testbed/testbed.h"

using namespace plumbline;

namespace {

class ClockReader : public Node {
 public:
  explicit ClockReader(const testbed::NodeContext& context) {
    context.world.tasks.spawn("read the clock", [this](Yield&) { read_ = std::time(nullptr); });
  }

 private:
  std::time_t read_ = 0;
};

class Client : public testbed::ClientLoop {
 public:
  using ClientLoop::ClientLoop;

 private:
  void operate(Yield&, std::uint64_t) override {}
};

}  // namespace

int main(int argc, char** argv) {
  return testbed::run(argc, argv,
                      {.name = "clock-reader",
                       .make_node = testbed::make<ClockReader>,
                       .make_client = testbed::make<Client>});
}
