#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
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
  };

  // `notice` may be absent. REQUIRES: made by std::make_shared, because places may live longer.
  Clients(const Limits& limits, TakeNotice notice) : limits_(limits), notice_(std::move(notice)) {}

  // For a new connection. Null when there are too many.
  std::unique_ptr<ClientPlace> admit();
  // The same, but at the limit the connection that has been idle longest loses its place, if it has
  // been idle for 10 s. Otherwise the new one gets a spare place: see ClientPlace::refusal().
  // `disconnect` ends the new connection.
  std::unique_ptr<ClientPlace> admit(Instant now, UniqueFunction<void()> disconnect);

 private:
  friend class ClientPlace;

  // Regular places, or spare ones.
  struct Kind {
    std::uint64_t taken = 0;
    std::list<ClientPlace*> idle;  // the longest first
  };

  bool is_full() const { return limits_.connections != 0 && regular_.taken >= limits_.connections; }
  std::string describe_limit() const;

  const Limits limits_;
  const TakeNotice notice_;
  Kind regular_;
  Kind spare_;
  bool told_refusal_ = false;
  std::map<std::string, Instant> warned_;  // when each line was last logged
};

// Held as long as a client's connection lives.
class ClientPlace {
 public:
  explicit ClientPlace(std::shared_ptr<Clients> clients);
  ~ClientPlace();
  ClientPlace(const ClientPlace&) = delete;
  ClientPlace& operator=(const ClientPlace&) = delete;

  // Logs a line, at most once a minute for all clients. REQUIRES: the text names no client.
  void warn(const std::string& text, Instant now);
  // Logs that this client loses its connection or a call.
  void report(Stall stall, Instant now);

  // A spare place is only for probes. Its server refuses any other request with this line.
  // The place becomes a regular one here if one has come free.
  std::optional<std::string> refusal();
  // The connection has no open request, so its client loses nothing if it is closed.
  void set_idle(Instant now);
  void set_busy();
  // The sum of the pauses after which the client has gone on sending or reading.
  Duration pauses() const { return pauses_; }
  void add_pause(Duration pause) { pauses_ = pauses_ + pause; }

 private:
  friend class Clients;

  void count_as(Clients::Kind* kind);
  void give_up();

  const std::shared_ptr<Clients> clients_;
  UniqueFunction<void()> disconnect_;
  Clients::Kind* kind_ = nullptr;  // null: it was given up
  std::optional<std::list<ClientPlace*>::iterator> among_idle_;
  Instant idle_since_;
  Duration pauses_ = {};
};

}  // namespace plumbline
