// A lock service on one node. Its bug: a grant is answered before it is on disk, so after a crash
// the lock is free again while a client still holds it. The option "save_first" corrects it.

#include "scenarios/testbed/testbed.h"

using namespace plumbline;
using checker::Function;

namespace {

// Keeps the number of the client that holds the lock, 0 for none, as one byte of a file.
class Server : public Node {
 public:
  explicit Server(const testbed::NodeContext& context)
      : world_(context.world), save_first_(context.scenario.option("save_first") != 0) {
    world_.tasks.spawn("serve", [this, address = context.address()](Yield& yield) {
      load(yield);
      if (!save_first_) world_.tasks.spawn("save", [this](Yield& own) { save_repeatedly(own); });
      testbed::answer_requests(
          yield, world_, address,
          [this](Yield& own, const std::string& request) { return answer(own, request); });
    });
  }
  int holder() const { return holder_; }

 private:
  // "acquire 3" or "release 3", where 3 is the client.
  std::string answer(Yield& yield, const std::string& request) {
    const bool acquires = request.starts_with("acquire");
    const int client = std::stoi(request.substr(request.find(' ')));
    if (holder_ != client && !(acquires && holder_ == 0)) return "no";
    holder_ = acquires ? client : 0;
    if (save_first_) save(yield);
    return "yes";
  }

  void load(Yield& yield) {
    auto file = world_.disk.open(yield, "holder", OpenMode::kWrite);
    if (!file) file = world_.disk.open(yield, "holder", OpenMode::kCreate);
    char holder = 0;
    const bool good =
        file && (*file)->read(yield, 0, {&holder, 1}) && world_.disk.sync_directory(yield, "");
    if (!good) return world_.tasks.halt("cannot read the holder of the lock");
    file_ = std::move(*file);
    holder_ = static_cast<unsigned char>(holder);
  }
  void save(Yield& yield) {
    const char holder = static_cast<char>(holder_);
    if (file_->write(yield, 0, {&holder, 1}) && file_->sync(yield)) return;
    world_.tasks.halt("cannot save the holder of the lock");
  }
  void save_repeatedly(Yield& yield) {
    for (;; save(yield)) {
      world_.tasks.sleep_until(yield, world_.clock.now() + seconds(1));
    }
  }

  World& world_;
  bool save_first_;
  std::unique_ptr<File> file_;
  int holder_ = 0;
};

// Acquires the lock with one operation and releases it with the next.
class Client : public testbed::ClientLoop {
 public:
  using ClientLoop::ClientLoop;
  bool holds() const { return holds_; }

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const bool acquires = n % 2 == 0;
    if (acquires == holds_) return;
    const Function function = acquires ? Function::kAcquire : Function::kRelease;
    const std::string request =
        std::string(checker::name_of(function)) + " " + std::to_string(context_.slot.id);
    holds_ = false;
    const std::size_t call = context_.recorder.invoked(context_.slot.id, function, "lock", {});
    const testbed::Answer answer =
        testbed::ask(yield, context_.world, context_.servers[0].address, request);
    context_.recorder.answered(call,
                               answer.text == "no" ? checker::Outcome::kFail : answer.outcome);
    // A release that was never sent is tried again.
    holds_ = acquires ? answer.text == "yes" : answer.outcome == checker::Outcome::kFail;
  }

  bool holds_ = false;
};

std::optional<std::string> at_most_one_holder(const testbed::View& view) {
  std::string holders;
  int count = 0;
  for (std::size_t i = 0; i < view.clients.size(); ++i) {
    const auto* const client = static_cast<const Client*>(view.clients[i]);
    if (client == nullptr || !client->holds()) continue;
    holders += (count++ == 0 ? "c" : " and c") + std::to_string(i + 1);
  }
  if (count < 2) return std::nullopt;
  return holders + " hold the lock";
}

}  // namespace

int main(int argc, char** argv) {
  testbed::System lock{.name = "lock-service",
                       .make_node = testbed::make<Server>,
                       .make_client = testbed::make<Client>};
  lock.options = {{"save_first", "1: a grant is on disk before it is answered"}};
  lock.invariants = {{"one holder", at_most_one_holder}};
  lock.status = [](const Node& node) {
    return "holder " + std::to_string(static_cast<const Server&>(node).holder());
  };
  lock.scenario.strict = true;
  lock.scenario.cluster.nodes = 1;
  lock.scenario.swarm = {.kinds = {testbed::FaultKind::kKill, testbed::FaultKind::kPowerLoss},
                         .count = {2, 6},
                         .moments = 0};  // the service has no probes or marks
  return testbed::run(argc, argv, lock);
}
