// A service with a store inside, which finds the other nodes by `plumbd discovery`. Every 100 ms it
// reads or writes one of a million keys and prints the outcome, until a signal ends it.

#include <chrono>
#include <csignal>
#include <iostream>
#include <optional>
#include <random>
#include <string>
#include <thread>

#include "nodes/base/parse_number.h"
#include "real/embed/client.h"

using namespace plumbline;

namespace {

constexpr int kKeys = 1'000'000;

struct Value {
  std::string foo;
  std::string bar;

  static std::string encode(const Value& value) { return value.foo + " " + value.bar; }
  static std::optional<Value> decode(const std::string& text) {
    const std::size_t space = text.find(' ');
    if (space == std::string::npos) return std::nullopt;
    return Value{text.substr(0, space), text.substr(space + 1)};
  }
};

void play(embed::Typed<Value> values) {
  std::mt19937_64 random(std::random_device{}());
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    const std::string key = "monkey_" + std::to_string(random() % kKeys);
    const Value value{std::to_string(random()), std::to_string(random())};
    const bool writes = random() % 2 == 0;
    const embed::Outcome outcome =
        writes ? values.add_or_update(key, value) : values.get(key).outcome;
    if (outcome == embed::Outcome::kStopped) return;
    std::cout << (writes ? "write " : "read ") << key << " " << name_of(outcome) << std::endl;
  }
}

}  // namespace

int main(int argc, char** argv) {
  const auto node = parse_number<std::uint32_t>(argc == 6 ? argv[1] : "");
  if (!node) {
    std::cerr
        << "usage: ring-monkey NODE FOLDER PEERS HTTP DISCOVERY, the last three as HOST:PORT\n";
    return 2;
  }
  embed::Client client({.node = *node,
                        .data = argv[2],
                        .members = {{*node, "monkey" + std::to_string(*node), argv[3]}},
                        .discovery = {argv[5]},
                        .service = "monkey",
                        .listen = argv[4],
                        .stop_signals = {SIGINT, SIGTERM},
                        .notice = [](const Notice& notice) { std::cerr << notice.text << "\n"; }});
  std::thread player(play, embed::Typed<Value>(client));
  const Status ended = client.start();
  player.join();
  if (!ended) std::cerr << ended.error().message() << "\n";
  return ended ? 0 : 1;
}
