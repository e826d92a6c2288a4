// Systems for own_system_test.py. The variable OWN_SYSTEM chooses what main() adds to a store whose
// nodes do not replicate.

#include <sys/random.h>
#include <sys/time.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <ctime>
#include <random>
#include <set>

#include "scenarios/testbed/testbed.h"

using namespace plumbline;

#if !__GLIBC_PREREQ(2, 36)  // the testbed defines them all the same
extern "C" std::uint32_t arc4random();
extern "C" std::uint32_t arc4random_uniform(std::uint32_t bound);
extern "C" void arc4random_buf(void* into, std::size_t size);
#endif

namespace {

constexpr trace::Kind kDrawn{"test.drawn", "draws {a}"};

class Store : public Node {
 public:
  explicit Store(const testbed::NodeContext& context) {
    context.world.tasks.spawn("serve", [this, context](Yield& yield) {
      testbed::answer_requests(yield, context.world, context.address(),
                               [this](Yield&, const std::string& request) {
                                 if (request != "read") value_ = request;
                                 return value_;
                               });
    });
  }

 private:
  std::string value_ = "0";
};

// Each client has a node of its own, so it sees its own writes and no others.
class Client : public testbed::ClientLoop {
 public:
  using ClientLoop::ClientLoop;

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::int64_t value = unique_value(n);
    const std::size_t call =
        context_.recorder.invoked(context_.slot.id, checker::Function::kWrite, "x", {value});
    context_.recorder.answered(call, ask(yield, std::to_string(value)).outcome);
  }
  void end(Yield& yield) override {
    const std::size_t call =
        context_.recorder.invoked(context_.slot.id, checker::Function::kRead, "x", {});
    const testbed::Answer answer = ask(yield, "read");
    context_.recorder.answered(call, answer.outcome, {std::atol(answer.text.c_str())});
  }
  testbed::Answer ask(Yield& yield, const std::string& request) {
    const Address& address = context_.servers[context_.slot.id - 1].address;
    return testbed::ask(yield, context_.world, address, request);
  }
};

class LibcUser : public Store {
 public:
  explicit LibcUser(const testbed::NodeContext& context) : Store(context), world_(context.world) {
    world_.tasks.spawn("use libc", [this](Yield& yield) {
      for (;; world_.tasks.sleep_until(yield, world_.clock.now() + seconds(1))) {
        compare_clocks();
        draw();
      }
    });
  }

 private:
  void compare_clocks() const {
    const std::int64_t wall = world_.clock.wall().ns;
    const std::int64_t now = world_.clock.now().ns;
    std::time_t time = 0;
    timeval day{};
    timespec spec{};
    std::time(&time);
    gettimeofday(&day, nullptr);
    std::timespec_get(&spec, TIME_UTC);
    PLUMB_ASSERT(time == wall / seconds(1).ns && spec.tv_sec == time);
    PLUMB_ASSERT(day.tv_sec * 1'000'000 + day.tv_usec == wall / 1'000);
    PLUMB_ASSERT(std::localtime(&time)->tm_hour == time / 3600 % 24);
    PLUMB_ASSERT(std::chrono::system_clock::now().time_since_epoch().count() == wall);
    PLUMB_ASSERT(std::chrono::steady_clock::now().time_since_epoch().count() == now);
    PLUMB_ASSERT(std::clock() == now / 1'000);
  }
  void draw() {
    std::srand(1);
    srand48(1);
    std::int64_t filled[3] = {};
    const ssize_t size = getrandom(&filled[0], 7, 0);
    const int failed = getentropy(&filled[1], 7);
    arc4random_buf(&filled[2], 7);
    PLUMB_ASSERT(size == 7 && failed == 0);
    for (const std::int64_t number : std::initializer_list<std::int64_t>{
             std::rand(), random(), lrand48(), mrand48(), static_cast<int>(drand48() * 1e9),
             arc4random(), arc4random_uniform(1U << 30), std::random_device()(), filled[0],
             filled[1], filled[2]}) {
      const bool is_new = drawn_.insert(number).second;
      PLUMB_ASSERT(is_new);
      world_.trace.emit(kDrawn, static_cast<std::uint64_t>(number));
    }
  }

  World& world_;
  std::set<std::int64_t> drawn_;
};

// The first node always leads. It accepts only learners as new voters.
class Registry : public Store {
 public:
  explicit Registry(const testbed::NodeContext& context)
      : Store(context), self_(context.world.self) {
    members_.voters = testbed::first_members(context);
    PLUMB_ASSERT(context.joins == (self_.value > 3));
  }
  std::optional<std::uint64_t> term() const {
    return self_ == NodeId(1) ? std::optional<std::uint64_t>(0) : std::nullopt;
  }
  testbed::Members members() const { return members_; }
  void add_learner(NodeId node) { members_.learners.push_back(node); }
  void promote(NodeId node) {
    const std::size_t learners = std::erase(members_.learners, node);
    PLUMB_ASSERT(learners == 1);
    members_.voters.push_back(node);
  }
  void remove(NodeId node) { std::erase(members_.voters, node); }

 private:
  NodeId self_;
  testbed::Members members_;
};

// The clients read only after the last fault.
std::optional<checker::Objection> reads_agree(const checker::History& history) {
  std::optional<std::uint64_t> first;
  for (std::uint64_t i = 0; i < history.operations.size(); ++i) {
    const checker::Operation& op = history.operations[i];
    if (op.name() != "read" || op.outcome != checker::Outcome::kOk) continue;
    if (!first) first = i;
    if (op.results == history.operations[*first].results) continue;
    return checker::Objection{.sentence = "two final reads differ", .witness = {*first, i}};
  }
  return std::nullopt;
}

}  // namespace

int main(int argc, char** argv) {
  const char* const variable = std::getenv("OWN_SYSTEM");
  const std::string chosen = variable == nullptr ? "libc" : variable;
  testbed::System system{
      .name = "own", .make_node = testbed::make<Store>, .make_client = testbed::make<Client>};
  if (chosen != "plain") {
    system.check.level = "session";
  }
  if (chosen == "misspelt") system.check.level = "sesion";
  if (chosen == "converging") {
    system.check.own_checks = {{"agreement", reads_agree}};
  }
  if (chosen == "libc") {
    system.make_node = testbed::make<LibcUser>;
    system.serve_libc = true;
  }
  if (chosen == "learners" || chosen == "leaderless") {
    system.make_node = testbed::make<Registry>;
    system.members = {testbed::hook(&Registry::members), testbed::hook(&Registry::promote),
                      testbed::hook(&Registry::remove), testbed::hook(&Registry::add_learner)};
  }
  if (chosen == "learners") system.leader_term = testbed::hook(&Registry::term);
  return testbed::run(argc, argv, system);
}
