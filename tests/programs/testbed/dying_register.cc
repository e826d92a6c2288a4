// A register that dies at its fifth write. The variable HOW chooses the death, and WHERE the code
// that meets it. STACK_KIB and EVENT_MS set the limits of the system.

#undef NDEBUG
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cassert>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <stdexcept>

#include "scenarios/testbed/testbed.h"

using namespace plumbline;

namespace {

std::string variable(const char* name, const char* otherwise = "") {
  const char* const value = std::getenv(name);
  return value == nullptr ? otherwise : value;
}

const std::string how = variable("HOW");
const std::string where = variable("WHERE", "task");
const bool is_rerun = !variable("PLUMBLINE_RERUN").empty();
const int first_stdout = ::dup(STDOUT_FILENO);  // a run has another one

// The compiler must not see what these hold.
volatile int* volatile nowhere = nullptr;
void (*volatile no_function)() = nullptr;
volatile int counter = 0;

[[gnu::noinline]] void count() { counter = counter ^ 1; }

[[gnu::noinline]] void descend(int kib) {
  std::array<char, 1024> frame{};
  volatile char* volatile escaped = frame.data();
  if (kib > 0) descend(kib - 1);
  *escaped = 1;
}

// Overwrites the links of a free block, so that the next large allocation fails, and all later
// ones.
void corrupt_heap() {
  std::array<void* volatile, 3> blocks{};
  for (auto& block : blocks) block = std::malloc(50'000);
  std::free(blocks[1]);
  for (int i = -8; i < 16; ++i) static_cast<volatile char*>(blocks[1])[i] = 'x';
  blocks[1] = std::malloc(60'000);
}

void repeat_now(World& world) {
  world.tasks.call_at(world.clock.now(), [&world] { repeat_now(world); });
  count();
}

[[gnu::noinline]] void misbehave(World& world) {
  std::fputs("about to <misbehave>\n", stderr);
  if (how == "null") *nowhere = 1;
  if (how == "call") no_function();
  if (how == "recursion") descend(400);
  assert(how != "assert");
  PLUMB_ASSERT(how != "check", "first line\nsecond line");
  if (how == "throw") throw std::runtime_error("no fifth write");
  if (how == "exit") std::exit(1);
  if (how == "_exit") ::_exit(0);
  if (how == "syscall") ::syscall(SYS_exit_group, 7);
  if (how == "heap") corrupt_heap();
  if (how == "memory") nowhere = new int[std::size_t{1} << 32];
  if (how == "block") ::pause();
  if (how == "instant") repeat_now(world);
  if (how == "killed" || (how == "rerun killed" && is_rerun)) std::raise(SIGKILL);
  if (how == "rerun dies" && is_rerun) std::abort();
  if (how == "loop" && ::write(first_stdout, "looping\n", 8) > 0) {
    for (;;) count();
  }
  count();
}

class Server : public Node {
 public:
  explicit Server(const testbed::NodeContext& context) : world_(context.world) {
    if (where == "constructor") misbehave(world_);
    world_.transport.set_receiver([this](NodeId, BytesView) { misbehave(world_); });
    world_.tasks.spawn("serve", [this, address = context.address()](Yield& yield) {
      testbed::answer_requests(yield, world_, address,
                               [this](Yield&, const std::string&) { return answer(); });
    });
  }
  ~Server() override {
    if (where == "destructor") misbehave(world_);
  }
  void check() const {
    if (where == "invariant" && writes_ == 5) misbehave(world_);
  }

 private:
  std::string answer() {
    if (++writes_ != 5) return "written";
    std::string place = where;
    if (place == "either") place = world_.random.below(Key("place"), 2) == 0 ? "task" : "timer";
    if (place == "task") misbehave(world_);
    if (place == "receiver") world_.transport.send(NodeId(2), {"copy", 5}, "5");
    if (place == "timer") world_.tasks.call_at(world_.clock.now(), [this] { misbehave(world_); });
    return "written";
  }

  World& world_;
  int writes_ = 0;
};

class Client : public testbed::ClientLoop {
 public:
  using ClientLoop::ClientLoop;

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::size_t call = context_.recorder.invoked(context_.slot.id, checker::Function::kWrite,
                                                       "x", {unique_value(n)});
    if (where == "client" && context_.slot.id == 1 && n == 4) misbehave(context_.world);
    context_.recorder.answered(
        call, testbed::ask(yield, context_.world, context_.servers[0].address, "write").outcome);
  }
};

std::optional<std::string> check_servers(const testbed::View& view) {
  if (view.nodes[0] != nullptr) static_cast<const Server*>(view.nodes[0])->check();
  return std::nullopt;
}

}  // namespace

int main(int argc, char** argv) {
  testbed::System system{
      .name = "dying", .make_node = testbed::make<Server>, .make_client = testbed::make<Client>};
  system.invariants = {{"servers", check_servers}};
  system.scenario.cluster.nodes = 2;
  system.scenario.swarm = {.kinds = {testbed::FaultKind::kPause}, .count = 1, .moments = 0};
  system.stack_kib = std::stoul(variable("STACK_KIB", "256"));
  system.event_time_max = milliseconds(std::stol(variable("EVENT_MS", "5000")));
  return testbed::run(argc, argv, system);
}
