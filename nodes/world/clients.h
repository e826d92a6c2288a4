#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "nodes/base/time.h"
#include "nodes/base/unique_function.h"
#include "nodes/world/notice.h"

namespace plumbline {

class ClientPlace;

// What a client has stopped doing.
enum class Stall : std::uint8_t { kSending, kReading };

// The connections of a node's clients, whatever their protocol. memory_budget.h limits their
// memory.
class Clients : public std::enable_shared_from_this<Clients> {
 public:
  struct Limits {
    std::uint64_t connections = 0;  // at a time; zero: no limit
    // Only for ClientPlace::set_unread(). The client with the most unread bytes is disconnected
    // when the others together exceed this.
    std::size_t unread_bytes = 64u << 20;
  };

  // `notice` may be absent. REQUIRES: made by std::make_shared, because places may live longer.
  Clients(const Limits& limits, TakeNotice notice) : limits_(limits), notice_(std::move(notice)) {}

  // For a new connection. Null when there are too many.
  std::unique_ptr<ClientPlace> admit();

 private:
  friend class ClientPlace;

  void disconnect_unread();
  // Once, until `told` is reset: one line stands for many clients.
  void tell(bool& told, std::string text);

  const Limits limits_;
  const TakeNotice notice_;
  std::map<std::uint64_t, ClientPlace*> places_;
  std::uint64_t next_ = 0;
  std::size_t unread_ = 0;
  bool told_refusal_ = false;
  bool told_unread_ = false;
  std::map<std::string, Instant> warned_;  // when each line was last logged
};

// Held as long as a client's connection lives.
class ClientPlace {
 public:
  ClientPlace(std::shared_ptr<Clients> clients, std::uint64_t number);
  ~ClientPlace();
  ClientPlace(const ClientPlace&) = delete;
  ClientPlace& operator=(const ClientPlace&) = delete;

  // Logs a line, at most once a minute for all clients. REQUIRES: the text names no client.
  void warn(const std::string& text, Instant now);
  // Logs that this client loses its connection or a call.
  void report(Stall stall, Instant now);

  // These two are for a program's own server that does not use the budget of memory. `disconnect`
  // ends the connection and frees its answers. It may be called by the set_unread() of any client.
  void on_overflow(UniqueFunction<void()> disconnect) { disconnect_ = std::move(disconnect); }
  // The bytes of all answers that wait to be sent.
  void set_unread(std::size_t bytes);

 private:
  friend class Clients;

  const std::shared_ptr<Clients> clients_;
  const std::uint64_t number_;
  UniqueFunction<void()> disconnect_;
  std::size_t unread_ = 0;
};

}  // namespace plumbline
