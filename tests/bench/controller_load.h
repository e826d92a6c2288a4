#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/world/address.h"
#include "real/asio/posix_file.h"

namespace plumbline::bench {

// The size of the first message in these bytes; 0 while it is incomplete.
using MessageSize = std::size_t (*)(BytesView received);

// Connections to one server, all served by the calling thread. Any failure ends the program.
class Connections {
 public:
  // Waits until the server listens.
  Connections(const Address& server, std::size_t count, MessageSize size);

  void send(std::size_t connection, BytesView bytes);
  using Take = std::function<void(std::size_t connection, BytesView message)>;
  // Waits for at least `count` messages on any connections, and returns their number.
  std::size_t receive(std::size_t count, const Take& take = {});

 private:
  const MessageSize size_;
  const real::Descriptor events_;
  std::vector<std::unique_ptr<real::Descriptor>> sockets_;
  std::vector<Bytes> received_;
};

// How a client uses a server.
struct Protocol {
  Bytes (*encode_put)(const std::string& key, const Bytes& value);
  MessageSize answer_size;
  BytesView success;  // begins the answer to a put
  Bytes subscription;
  MessageSize subscribed_size;
};
Protocol http_protocol();   // with the namespace kBenchSpace
Protocol redis_protocol();  // with the channel kBenchSpace
inline constexpr char kBenchSpace[] = "bench";

Bytes encode_http(const std::string& line, const Bytes& body);
Bytes encode_redis(const std::vector<Bytes>& words);

}  // namespace plumbline::bench
