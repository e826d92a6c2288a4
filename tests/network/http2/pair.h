#pragma once

#include <string>
#include <vector>

#include "network/http2/session.h"

namespace plumbline::http2::test {

using Kind = Event::Kind;

inline constexpr auto kPut = "/etcdserverpb.KV/Put";

// One end, with everything that happened there.
struct End {
  Session session;
  std::vector<Event> events;

  // Events of one kind; the last must exist.
  std::vector<Event> all(Kind kind) const;
  const Event& last(Kind kind) const;
  std::string text() const;  // all events in short, to compare them
};

// A client and a server, and the bytes between them.
class Pair {
 public:
  explicit Pair(const Limits& server_limits = {}, const Limits& client_limits = {});

  // Moves bytes until there are none. At each end the events are taken, and with `take` the
  // messages too.
  void run(bool take = true);
  // The client's call, with one message and no more.
  CallId ask(const std::string& method, Bytes message);
  void advance(Duration time);

  Instant now{1'000'000'000};
  End client;
  End server;

 private:
  bool move(End& from, End& to);
  bool take_messages_ = true;
};

}  // namespace plumbline::http2::test
