#include "tests/bench/controller_load.h"

#include <netdb.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <charconv>

#include "tests/bench/measure.h"

namespace plumbline::bench {
namespace {

constexpr int kWaitSecondsMax = 60;

std::unique_ptr<real::Descriptor> connect_to(const Address& server) {
  addrinfo* found = nullptr;
  if (::getaddrinfo(server.host.c_str(), std::to_string(server.port).c_str(), nullptr, &found) !=
      0) {
    give_up("cannot resolve " + text_of(server));
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> address(found, ::freeaddrinfo);
  for (const auto begun = Steady::now(); seconds_since(begun) < kWaitSecondsMax;) {
    const int number = ::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (number < 0) give_up("cannot open a socket; raise ulimit -n");
    auto socket = std::make_unique<real::Descriptor>(number, text_of(server));
    if (::connect(number, address->ai_addr, address->ai_addrlen) == 0) return socket;
    ::poll(nullptr, 0, 10);
  }
  give_up("no server listens on " + text_of(server));
}

// The offset after `mark`; 0 if the bytes do not have it.
std::size_t find_end(BytesView bytes, BytesView mark) {
  const std::size_t at = bytes.find(mark);
  return at == BytesView::npos ? 0 : at + mark.size();
}

std::size_t parse_count(BytesView bytes) {
  std::size_t count = 0;
  std::from_chars(bytes.data(), bytes.data() + bytes.size(), count);
  return count;
}

std::size_t http_size(BytesView bytes) {
  const std::size_t head = find_end(bytes, "\r\n\r\n");
  const std::size_t size = head + parse_count(bytes.substr(find_end(bytes, "content-length: ")));
  return head != 0 && size <= bytes.size() ? size : 0;
}

// A line, a string of a given length, or an array of those.
std::size_t redis_size(BytesView bytes) {
  std::size_t size = 0;
  for (std::size_t missing = 1; missing > 0; --missing) {
    const BytesView rest = bytes.substr(size);
    const std::size_t line = find_end(rest, "\r\n");
    if (line == 0) return 0;
    if (rest[0] == '*') missing += parse_count(rest.substr(1));
    size += line + (rest[0] == '$' ? parse_count(rest.substr(1)) + 2 : 0);
    if (size > bytes.size()) return 0;
  }
  return size;
}

Bytes encode_http_put(const std::string& key, const Bytes& value) {
  return encode_http("PUT /v1/kv/" + (kBenchSpace + ("/" + key)), R"({"value":")" + value + "\"}");
}

Bytes encode_redis_put(const std::string& key, const Bytes& value) {
  return encode_redis({"SET", key, value});
}

}  // namespace

Connections::Connections(const Address& server, std::size_t count, MessageSize size)
    : size_(size), events_(::epoll_create1(EPOLL_CLOEXEC), "epoll"), received_(count) {
  for (std::size_t i = 0; i < count; ++i) {
    sockets_.push_back(connect_to(server));
    epoll_event event{.events = EPOLLIN, .data = {.u64 = i}};
    ::epoll_ctl(events_.number(), EPOLL_CTL_ADD, sockets_[i]->number(), &event);
  }
}

void Connections::send(std::size_t connection, BytesView bytes) {
  const real::Descriptor& socket = *sockets_[connection];
  if (::send(socket.number(), bytes.data(), bytes.size(), MSG_NOSIGNAL) != std::ssize(bytes)) {
    give_up("cannot send to " + socket.name());
  }
}

std::size_t Connections::receive(std::size_t count, const Take& take) {
  std::array<epoll_event, 256> events;
  std::array<char, 4096> piece;
  std::size_t taken = 0;
  while (taken < count) {
    const int ready =
        ::epoll_wait(events_.number(), events.data(), events.size(), 1000 * kWaitSecondsMax);
    if (ready == 0) give_up(sockets_.front()->name() + " does not answer");
    for (int i = 0; i < ready; ++i) {
      const std::size_t from = events[i].data.u64;
      const ssize_t got = ::recv(sockets_[from]->number(), piece.data(), piece.size(), 0);
      if (got <= 0) give_up(sockets_[from]->name() + " has closed a connection");
      Bytes& bytes = received_[from].append(piece.data(), static_cast<std::size_t>(got));
      for (std::size_t size = size_(bytes); size != 0; size = size_(bytes)) {
        ++taken;
        if (take) take(from, BytesView(bytes).substr(0, size));
        bytes.erase(0, size);
      }
    }
  }
  return taken;
}

Protocol http_protocol() {
  return {.encode_put = encode_http_put,
          .answer_size = http_size,
          .success = "HTTP/1.1 200",
          .subscription = encode_http(std::string("GET /v1/stream?namespace=") + kBenchSpace, ""),
          .subscribed_size = [](BytesView bytes) { return find_end(bytes, "synced"); }};
}

Protocol redis_protocol() {
  return {.encode_put = encode_redis_put,
          .answer_size = redis_size,
          .success = "+OK",
          .subscription = encode_redis({"SUBSCRIBE", kBenchSpace}),
          .subscribed_size = redis_size};
}

Bytes encode_http(const std::string& line, const Bytes& body) {
  return line + " HTTP/1.1\r\nhost: localhost\r\ncontent-length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

Bytes encode_redis(const std::vector<Bytes>& words) {
  Bytes bytes = "*" + std::to_string(words.size()) + "\r\n";
  for (const Bytes& word : words)
    bytes += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return bytes;
}

}  // namespace plumbline::bench
