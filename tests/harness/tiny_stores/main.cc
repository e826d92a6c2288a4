// A server for the workload `set` with one key, and its client:
//
//   tiny_store serve ENGINE BUG | ready | client

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "tests/harness/tiny_stores/engines.h"

namespace tiny {
namespace {

constexpr std::uint16_t kPort = 7000;

// Empty at the end or after an error. A peer sends one line, and then waits.
std::string read_line(int from) {
  std::string line;
  for (std::array<char, 4096> buffer{}; !line.ends_with('\n');) {
    const ssize_t count = ::read(from, buffer.data(), buffer.size());
    if (count <= 0) return {};
    line.append(buffer.data(), static_cast<std::size_t>(count));
  }
  return line;
}

void write_line(int to, std::string_view line) {
  for (ssize_t count = 0; !line.empty() && (count = ::write(to, line.data(), line.size())) > 0;)
    line.remove_prefix(static_cast<std::size_t>(count));
}

// `use` is bind or connect. Returns -1 if it fails.
int open_socket(int (*use)(int, const sockaddr*, socklen_t)) {
  const sockaddr_in address{AF_INET, htons(kPort), {::inet_addr(std::getenv("HOST"))}, {}};
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (use(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return socket;
  ::close(socket);
  return -1;
}

class Server {
 public:
  explicit Server(Engine& engine) : engine_(engine), elements_(engine.recover()) {}

  [[noreturn]] void serve() {
    const int listener = open_socket(::bind);
    require(listener >= 0 && ::listen(listener, 64) == 0, "listen");
    for (;;) std::thread(&Server::converse, this, ::accept(listener, nullptr, nullptr)).detach();
  }

 private:
  void converse(int peer) {
    for (std::string request; !(request = read_line(peer)).empty();) {
      std::unique_lock lock(mutex_);
      write_line(peer, answer(request, lock) + "\n");
      engine_.after_answer();
    }
    ::close(peer);
  }

  std::string answer(const std::string& request, std::unique_lock<std::mutex>& lock) {
    if (request.find("\"add\"") == std::string::npos) {
      std::string list;
      for (const Element element : elements_)
        list += (list.empty() ? "" : ",") + std::to_string(element % 1'000'000'000'000);
      return R"({"type": "ok", "results": [[)" + list + "]]}";
    }
    const Element element = std::stoull(request.substr(request.find('[') + 1));
    if (!engine_.add(element, lock)) return R"({"type": "unknown"})";
    if (!engine_.is_superseded()) elements_.push_back(element);
    return R"({"type": "ok", "results": []})";
  }

  Engine& engine_;
  std::mutex mutex_;
  std::vector<Element> elements_;
};

void run_client() {
  int server = -1;
  for (std::string request; !(request = read_line(STDIN_FILENO)).empty();) {
    if (server < 0 && (server = open_socket(::connect)) < 0) {
      write_line(STDOUT_FILENO, "{\"type\": \"fail\"}\n");
      continue;
    }
    const timeval patience{2, 0};
    ::setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    write_line(server, request);
    const std::string answer = read_line(server);
    write_line(STDOUT_FILENO, answer.empty() ? "{\"type\": \"unknown\"}\n" : answer);
    if (answer.empty()) ::close(std::exchange(server, -1));
  }
}

}  // namespace
}  // namespace tiny

int main(int count, char** words) {
  std::signal(SIGPIPE, SIG_IGN);
  const std::string role = count > 1 ? words[1] : "";
  if (role == "ready") return tiny::open_socket(::connect) < 0 ? 1 : 0;
  if (role == "client") return tiny::run_client(), 0;
  const auto engine = count == 4 ? tiny::make_engine(words[2], words[3]) : nullptr;
  if (role == "serve" && engine) tiny::Server(*engine).serve();
  std::fputs("usage: tiny_store serve ENGINE BUG | ready | client\n", stderr);
  return 2;
}
