// Generators of unique ids with a race that has no system call in its window:
//
//   tiny_races serve|node RACE wrong|right
//
// `serve` is a server for the client of tiny_store, and `node` a Maelstrom node.

#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <iostream>
#include <map>
#include <mutex>
#include <random>
#include <string>
#include <thread>

namespace {

bool is_wrong = false;
long* counter = nullptr;  // in shared memory
std::mutex first;
std::mutex second;

std::string race_of_threads() {
  std::unique_lock lock(first, std::defer_lock);
  if (!is_wrong) lock.lock();
  const long id = *counter;
  std::string text = std::to_string(id);
  *counter = id + 1;
  return text;
}

std::string race_of_processes() {
  if (!is_wrong) return std::to_string(std::atomic_ref(*counter)++);
  const long id = *counter;
  std::string text = std::to_string(id);
  *counter = id + 1;
  return text;
}

// Each access holds the mutex, so no detector of data races finds this.
std::string check_then_act() {
  std::unique_lock lock(first);
  const long id = *counter;
  if (is_wrong) {
    lock.unlock();
    lock.lock();
  }
  *counter = id + 1;
  return std::to_string(id);
}

std::string opposite_orders() {
  thread_local int calls = 0;
  const bool is_reversed = is_wrong && ++calls % 2 == 0;
  const std::lock_guard outer(is_reversed ? second : first);
  const std::lock_guard inner(is_reversed ? first : second);
  return std::to_string((*counter)++);
}

// Many seeds find this one, because requests meet in it. Most of its window is in the library.
std::string wide_race() {
  constexpr std::chrono::milliseconds kBatch(200);  // whose requests wake together
  const auto now = std::chrono::steady_clock::now();
  std::this_thread::sleep_until(now - now.time_since_epoch() % kBatch + kBatch);
  const long id = *counter;
  std::string text = std::to_string(id);
  *counter = id + 1;
  return text;
}

using Generator = std::string (*)();

void converse(int peer, Generator generate) {
  std::array<char, 4096> piece{};
  for (ssize_t size = 0; (size = ::read(peer, piece.data(), piece.size())) > 0;) {
    if (piece.at(size - 1) != '\n') continue;
    const std::string answer = R"({"type": "ok", "results": [)" + generate() + "]}\n";
    if (::write(peer, answer.data(), answer.size()) < 0) break;
  }
  ::close(peer);
}

int serve(Generator generate) {
  const sockaddr_in address{AF_INET, htons(7000), {}, {}};
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  ::setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return 1;
  ::listen(listener, 64);
  for (;;) {
    const int peer = ::accept(listener, nullptr, nullptr);
    if (generate != race_of_processes) {
      std::thread(converse, peer, generate).detach();
    } else if (::fork() == 0) {
      converse(peer, generate);
      return 0;
    } else {
      ::close(peer);
    }
  }
}

void answer_message(const std::string& line, Generator generate) {
  const auto member = [&](const std::string& name) {
    const std::size_t start = line.find('"' + name + "\":") + name.size() + 3;
    return line.substr(start, line.find_first_of(",}", start) - start);
  };
  const std::string rest =
      member("type") == R"("init")" ? R"("init_ok")" : R"("generate_ok","id":)" + generate();
  const std::string answer = R"({"src":)" + member("dest") + R"(,"dest":)" + member("src") +
                             R"(,"body":{"in_reply_to":)" + member("msg_id") + R"(,"type":)" +
                             rest + "}}\n";
  if (::write(STDOUT_FILENO, answer.data(), answer.size()) < 0) std::perror("write");
}

}  // namespace

int main(int count, char** words) {
  const std::map<std::string, Generator> races = {{"race_of_threads", race_of_threads},
                                                  {"race_of_processes", race_of_processes},
                                                  {"check_then_act", check_then_act},
                                                  {"opposite_orders", opposite_orders},
                                                  {"wide_race", wide_race}};
  if (count != 4 || !races.contains(words[2])) {
    std::fputs("usage: tiny_races serve|node RACE wrong|right\n", stderr);
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGCHLD, SIG_IGN);
  is_wrong = std::string(words[3]) == "wrong";
  counter = static_cast<long*>(
      ::mmap(nullptr, sizeof(long), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
  *counter = long{std::random_device("/dev/urandom")()} << 16;  // unique across restarts
  if (std::string(words[1]) == "serve") return serve(races.at(words[2]));
  for (std::string line; std::getline(std::cin, line);)
    std::thread(answer_message, line, races.at(words[2])).detach();
}
