// A program with a store inside: ring NODE FOLDER [PORT]. Three of them, with the nodes 1 to 3,
// keep copies of each other's keys. Each greets the others, and runs until a signal ends it.

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string>
#include <thread>

#include "real/embed/client.h"

using namespace plumbline;

namespace {

constexpr int kNodes = 3;

embed::Options options_of(int node, const std::string& folder, int port) {
  embed::Options options;
  options.node = static_cast<std::uint32_t>(node);
  options.data = folder;
  options.listen = "127.0.0.1:" + std::to_string(port + node);
  options.stop_signals = {SIGINT, SIGTERM};
  for (int i = 1; i <= kNodes; ++i) {
    options.members.push_back({.node = static_cast<std::uint32_t>(i),
                               .name = "host" + std::to_string(i),
                               .address = "127.0.0.1:" + std::to_string(port + 1000 + i)});
  }
  return options;
}

// Repeats `call` until it is done, or the client has stopped.
template <class Call>
void insist(const Call& call) {
  for (embed::Outcome outcome = call(); outcome != embed::Outcome::kDone; outcome = call()) {
    if (outcome == embed::Outcome::kStopped) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

void greet(embed::Client& client, int self) {
  const std::string greeting = "hello from node " + std::to_string(self);
  insist([&] { return client.add_or_update("greeting-" + std::to_string(self), greeting); });
  for (int node = 1; node <= kNodes; ++node) {
    insist([&] {
      const embed::GetResult<> found = client.get("greeting-" + std::to_string(node));
      if (found.outcome == embed::Outcome::kDone) std::cout << found.pair.value << std::endl;
      return found.outcome;
    });
  }
}

}  // namespace

int main(int argc, char** argv) {
  const int node = argc < 3 ? 0 : std::atoi(argv[1]);
  if (node < 1 || node > kNodes) {
    std::cerr << "usage: ring NODE FOLDER [PORT], with NODE from 1 to " << kNodes << "\n";
    return 2;
  }
  embed::Client client(options_of(node, argv[2], argc > 3 ? std::atoi(argv[3]) : 7000));
  std::thread greeter([&] { greet(client, node); });
  const Status ended = client.start();
  greeter.join();
  if (!ended) std::cerr << ended.error().message() << "\n";
  return ended ? 0 : 1;
}
