#include "tests/harness/deployments/plumbing.h"

#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <map>

namespace deployments {
namespace {

constexpr std::uint16_t kPort = 7000;
volatile std::sig_atomic_t stopping = 0;

// SIGTERM is blocked outside of this call, so it cannot come between a check and a wait.
void wait_for(std::vector<pollfd>& sockets, const timespec* limit) {
  sigset_t none;
  sigemptyset(&none);
  ::ppoll(sockets.data(), sockets.size(), limit, &none);
}

ssize_t read_more(int descriptor, std::string& text) {
  char buffer[8192];
  const ssize_t count = ::read(descriptor, buffer, sizeof buffer);
  if (count > 0) text.append(buffer, count);
  return count;
}

bool send_line(int socket, const std::string& text) {
  const std::string line = text + "\n";
  return ::send(socket, line.data(), line.size(), MSG_NOSIGNAL) == std::ssize(line);
}

std::optional<sockaddr_in> resolve(const std::string& service) {
  const addrinfo hints{.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
  addrinfo* list = nullptr;
  if (::getaddrinfo(service.c_str(), nullptr, &hints, &list) != 0) return std::nullopt;
  std::vector<sockaddr_in> all;
  for (const addrinfo* one = list; one != nullptr; one = one->ai_next) {
    all.push_back(*reinterpret_cast<const sockaddr_in*>(one->ai_addr));
    all.back().sin_port = htons(kPort);
  }
  ::freeaddrinfo(list);
  return all[random_number() % all.size()];
}

int listen_on_port() {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  const int on = 1;
  ::setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const sockaddr_in any{.sin_family = AF_INET, .sin_port = htons(kPort)};
  if (::bind(listener, reinterpret_cast<const sockaddr*>(&any), sizeof any) != 0) fail("bind");
  if (::listen(listener, 128) != 0) fail("listen");
  log_line("listening");
  return listener;
}

}  // namespace

Words split(const std::string& text, char separator) {
  Words words;
  for (std::size_t from = 0; from < text.size();) {
    const std::size_t end = std::min(text.find(separator, from), text.size());
    if (end > from) words.push_back(text.substr(from, end - from));
    from = end + 1;
  }
  return words;
}

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::uint64_t random_number() {
  std::uint64_t number = 0;
  if (::getrandom(&number, sizeof number, 0) != sizeof number) fail("getrandom");
  return number;
}

void log_line(const std::string& line) { std::fputs((line + "\n").c_str(), stderr); }

void fail(const std::string& what) {
  std::perror(what.c_str());
  std::exit(1);
}

std::string read_file(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY);
  if (file < 0 && errno == ENOENT) return "";
  if (file < 0) fail("open " + path);
  std::string text;
  while (const ssize_t count = read_more(file, text)) {
    if (count < 0) fail("read " + path);
  }
  ::close(file);
  return text;
}

void write_file(const std::string& path, const std::string& text, int flags) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | flags, 0644);
  if (file < 0) fail("open " + path);
  for (std::size_t done = 0; done < text.size();) {
    const ssize_t count = ::write(file, text.data() + done, text.size() - done);
    if (count < 0) fail("write " + path);
    done += count;
  }
  if (::close(file) != 0) fail("close " + path);
}

void handle_stop_signal() {
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, SIGTERM);
  ::sigprocmask(SIG_BLOCK, &stop, nullptr);
  std::signal(SIGTERM, [](int) { stopping = 1; });
}

bool is_stopping() { return stopping != 0; }

bool sleep_ms(int duration) {
  std::vector<pollfd> none;
  const timespec limit{.tv_sec = duration / 1000, .tv_nsec = duration % 1000 * 1'000'000L};
  if (!is_stopping()) wait_for(none, &limit);
  return !is_stopping();
}

std::int64_t monotonic_ms() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1'000'000;
}

void serve(const std::function<std::string(const Words&)>& handle) {
  const int listener = listen_on_port();
  std::map<int, std::string> received;
  // Returns false if the connection has ended. A client sends one request at a time.
  const auto answer = [&](int socket) {
    std::string& text = received[socket];
    if (read_more(socket, text) <= 0) return false;
    if (!text.ends_with('\n')) return true;
    text.pop_back();
    Words words = split(text);
    text.clear();
    words.resize(std::max<std::size_t>(words.size(), 4));
    return send_line(socket, words[0] == "ping" ? "ok" : handle(words));
  };
  while (!is_stopping()) {
    std::vector<pollfd> sockets{{listener, POLLIN, 0}};
    for (const auto& [socket, text] : received) sockets.push_back({socket, POLLIN, 0});
    wait_for(sockets, nullptr);
    for (const pollfd& one : sockets) {
      if (one.revents == 0) continue;
      if (one.fd == listener) {
        if (const int socket = ::accept(listener, nullptr, nullptr); socket >= 0) received[socket];
      } else if (!answer(one.fd)) {
        ::close(one.fd);
        received.erase(one.fd);
      }
    }
  }
}

std::string Client::call(const std::string& request) {
  if (socket_ < 0 && !connect()) return kNotSent;
  std::string answer;
  if (send_line(socket_, request)) {
    while (read_more(socket_, answer) > 0) {
      if (answer.ends_with('\n')) return answer.substr(0, answer.size() - 1);
    }
  }
  disconnect();
  return kNoAnswer;
}

bool Client::connect() {
  if (options_.connects_once && has_connected_) return false;
  if (!options_.resolves_once || !address_) address_ = resolve(service_);
  if (!address_) return false;
  socket_ = ::socket(AF_INET, SOCK_STREAM, 0);
  const timeval limit{.tv_sec = options_.timeout_s};
  ::setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);  // also limits connect()
  ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  if (::connect(socket_, reinterpret_cast<const sockaddr*>(&*address_), sizeof *address_) != 0) {
    disconnect();
    return false;
  }
  has_connected_ = true;
  return true;
}

void Client::disconnect() {
  if (socket_ >= 0) ::close(socket_);
  socket_ = -1;
}

}  // namespace deployments
