// A system that logs and prints in many ways. Node 1 sends node 2 a number every 100 ms, up to 30.
// An invariant fails if a number arrives after one that is greater by 5.

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <tuple>

#include "scenarios/testbed/testbed.h"

using namespace plumbline;

namespace {

enum Behaviour { kSilent, kTalks, kDies, kFloods };

class Chatter : public Node {
 public:
  explicit Chatter(const testbed::NodeContext& context)
      : world_(context.world), behaviour_(context.scenario.option("behaviour")) {
    if (behaviour_ != kSilent) log_text(world_, "hello\nsecond line");
    world_.transport.set_receiver(
        [this](NodeId, BytesView text) { receive(std::stoi(std::string(text))); });
    if (world_.self != NodeId(1)) return;
    world_.tasks.spawn("count", [this](Yield& yield) {
      for (std::uint64_t number = 1; number <= 30; ++number) {
        world_.tasks.sleep_until(yield, world_.clock.now() + milliseconds(100));
        world_.transport.send(NodeId(2), {"count", number, number % 2}, std::to_string(number));
      }
    });
  }
  ~Chatter() override {
    if (behaviour_ != kSilent) std::puts("goodbye");
  }

  int highest = 0;
  bool was_overtaken = false;

 private:
  void receive(int number) {
    was_overtaken = was_overtaken || number + 5 <= highest;
    highest = std::max(highest, number);
    if (behaviour_ == kSilent || number != 2) return;
    std::fprintf(stderr, "by stdio %d\n", number);
    log_text(world_, "between");
    std::cerr << "by "
              << "iostream\n";
    std::ignore = ::write(STDERR_FILENO, "raw \xff\0\x1b[1m\n", 11);
    if (behaviour_ == kFloods) std::cerr << std::string(17 << 20, 'x');
    log_text(world_, "<script>alert(1)</script>");
    std::cerr << "still heard\n";
    std::printf("by stdout, without an end");
    if (behaviour_ == kDies) std::abort();
    std::fflush(stdout);
  }

  World& world_;
  std::int64_t behaviour_;
};

class Client : public testbed::ClientLoop {
 public:
  explicit Client(const testbed::ClientContext& context) : ClientLoop(context) {
    if (context.scenario.option("behaviour") != kSilent) log_text(context.world, "starts");
  }

 private:
  void operate(Yield&, std::uint64_t) override {
    if (context_.scenario.option("behaviour") != kSilent) log_text(context_.world, "reads");
    const std::size_t call =
        context_.recorder.invoked(context_.slot.id, checker::Function::kRead, "x", {});
    context_.recorder.answered(call, checker::Outcome::kOk, {checker::Value()});
  }
};

std::optional<std::string> check_order(const testbed::View& view) {
  const auto* const receiver = static_cast<const Chatter*>(view.nodes[1]);
  if (receiver == nullptr || !receiver->was_overtaken) return std::nullopt;
  return "n2 has received an old number";
}

}  // namespace

int main(int argc, char** argv) {
  testbed::System system{
      .name = "chatter", .make_node = testbed::make<Chatter>, .make_client = testbed::make<Client>};
  system.options = {{"behaviour", "0 silent, 1 talks, 2 dies, 3 floods", kTalks, {0, 3}}};
  system.invariants = {{"order", check_order}};
  system.labels["count"] = "number {a}, {b:even|odd}";
  system.status = [](const Node& node) {
    const int highest = static_cast<const Chatter&>(node).highest;
    return "follower term=" + std::to_string(highest / 20) + " highest=" + std::to_string(highest);
  };
  return testbed::run(argc, argv, system);
}
