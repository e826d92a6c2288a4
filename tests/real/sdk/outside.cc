// Threads write to and read from many namespaces at once: outside PREFIX NAMESPACES.

#include <atomic>
#include <cstdio>
#include <plumkv/DistributedMemory.hpp>
#include <thread>

int main(int argc, char** argv) {
  using plum::kv::DistributedMemory;
  constexpr int kThreads = 4;
  if (argc != 3) return 2;
  plum::kv::Options options;
  options.timeout = std::chrono::seconds(60);
  std::atomic<std::size_t> complete = 0;
  std::vector<std::shared_ptr<DistributedMemory>> spaces;
  while (spaces.size() < std::stoul(argv[2])) {
    spaces.push_back(DistributedMemory::create(argv[1] + std::to_string(spaces.size()), options));
    DistributedMemory& space = *spaces.back();
    space.watch("n", [&](const std::string& /*before*/, const std::string& now) {
      if (std::stoi(now) == kThreads && space.getInt("n") == kThreads) ++complete;
    });
  }
  std::vector<std::thread> threads(kThreads);
  for (std::thread& thread : threads) {
    thread = std::thread([&] {
      for (const auto& space : spaces) space->increment("n");
    });
  }
  while (complete < spaces.size()) {
    for (const auto& space : spaces) space->getAll();
    std::this_thread::yield();
  }
  for (std::thread& thread : threads) thread.join();
  std::printf("%zu complete\n", complete.load());
}
