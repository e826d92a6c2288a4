#include "tests/network/http2/pair.h"

#include <algorithm>

#include "nodes/base/assert.h"

namespace plumbline::http2::test {
namespace {

const char* name_of(Kind kind) {
  switch (kind) {
    case Kind::kBegun: return "begun";
    case Kind::kMetadata: return "metadata";
    case Kind::kMessage: return "message";
    case Kind::kFinished: return "finished";
    case Kind::kWritable: return "writable";
    case Kind::kOver: return "over";
  }
  return "?";
}

}  // namespace

std::vector<Event> End::all(Kind kind) const {
  std::vector<Event> found;
  std::copy_if(events.begin(), events.end(), std::back_inserter(found),
               [&](const Event& event) { return event.kind == kind; });
  return found;
}

const Event& End::last(Kind kind) const {
  const auto found = std::find_if(events.rbegin(), events.rend(),
                                  [&](const Event& event) { return event.kind == kind; });
  PLUMB_ASSERT(found != events.rend(), std::string("no event ") + name_of(kind) + "\n" + text());
  return *found;
}

std::string End::text() const {
  std::string text;
  for (const Event& event : events) {
    text += std::to_string(event.call) + ' ' + name_of(event.kind);
    if (event.kind == Kind::kBegun) text += ' ' + event.method;
    for (const auto& [name, value] : event.metadata) text += ' ' + name + '=' + value;
    if (event.kind == Kind::kMessage) text += ' ' + std::to_string(event.message.size());
    if (event.kind == Kind::kMessage) text += ' ' + event.message.substr(0, 20);
    if (event.kind == Kind::kOver) {
      text += ' ' + std::to_string(static_cast<int>(event.status.code));
      text += ' ' + event.status.message;
    }
    text += '\n';
  }
  return text;
}

Pair::Pair(const Limits& server_limits, const Limits& client_limits)
    : client{.session{Session::Side::kClient, client_limits, now}},
      server{.session{Session::Side::kServer, server_limits, now}} {}

void Pair::run(bool take) {
  take_messages_ = take;
  while (move(client, server) || move(server, client)) {
  }
}

bool Pair::move(End& from, End& to) {
  Bytes bytes;
  from.session.take_output(bytes, SIZE_MAX);
  to.session.receive(now, bytes);
  for (End* const end : {&from, &to}) {
    while (std::optional<Event> event = end->session.next_event()) {
      if (take_messages_ && event->kind == Kind::kMessage) {
        end->session.taken(event->call, event->message.size());
      }
      end->events.push_back(std::move(*event));
    }
  }
  return !bytes.empty();
}

CallId Pair::ask(const std::string& method, Bytes message) {
  const CallId call = client.session.begin(now, method, "n1:2379", {}, Instant::never());
  client.session.send(call, std::move(message));
  client.session.finish(call);
  run();
  return call;
}

void Pair::advance(Duration time) {
  now = now + time;
  client.session.tick(now);
  server.session.tick(now);
  run();
}

}  // namespace plumbline::http2::test
