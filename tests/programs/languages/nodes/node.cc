// A grow-only set with a thread for each message, and one that gossips.

#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <iostream>
#include <mutex>
#include <nlohmann/json.hpp>
#include <random>
#include <set>
#include <string>
#include <thread>

namespace {

using nlohmann::json;

std::mutex mutex;
std::set<json> elements;

unsigned draw() { return std::random_device("/dev/urandom")(); }

void send(const json& src, const json& dest, json body) {
  const std::lock_guard lock(mutex);
  body["value"] = elements;
  body["chance"] = {draw(), std::chrono::system_clock::now().time_since_epoch().count(),
                    ::syscall(SYS_gettid), reinterpret_cast<std::uintptr_t>(&body)};
  std::cout << json{{"src", src}, {"dest", dest}, {"body", body}} << std::endl;
}

void handle(const json& message) {
  const json& body = message["body"];
  const std::string type = body["type"];
  std::this_thread::sleep_for(std::chrono::microseconds(draw() % 1000));
  {
    const std::lock_guard lock(mutex);
    if (type == "gossip") return elements.insert(body["value"].begin(), body["value"].end());
    if (type == "add") elements.insert(body["element"]);
  }
  send(message["dest"], message["src"], {{"type", type + "_ok"}, {"in_reply_to", body["msg_id"]}});
  if (type != "init") return;
  for (;;) {
    std::this_thread::sleep_for(std::chrono::milliseconds(200 + draw() % 200));
    for (const json& node : body["node_ids"]) {
      if (node != message["dest"]) send(message["dest"], node, {{"type", "gossip"}});
    }
  }
}

}  // namespace

int main() {
  for (std::string line; std::getline(std::cin, line);) {
    std::thread(handle, json::parse(line)).detach();
  }
}
