// Whatever a client sends, a gRPC server survives it, its events are in order, and they do not
// depend on how the bytes were cut.

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <set>

#include "tests/network/http2/pair.h"
#include "tests/network/http2/raw_client.h"

namespace plumbline::http2::test {
namespace {

constexpr Instant kNow{1};
constexpr Limits kLimits{.calls = 5,
                         .header_bytes = 500,
                         .message_bytes = 1'000,
                         .resets = {.burst = 10, .per_second = 1},
                         .idle_frames = {.burst = 20, .per_second = 1}};

void require(bool holds, const std::string& what) {
  if (holds) return;
  std::fprintf(stderr, "does not hold: %s\n", what.c_str());
  std::abort();
}

std::size_t take_byte(BytesView& input) {
  if (input.empty()) return 0;
  const auto byte = static_cast<unsigned char>(input.front());
  input.remove_prefix(1);
  return byte;
}

// Chance finds no frame, so the input says which frames follow each other: type, flags, call,
// length and payload. Headers without a payload are those of a request.
Bytes frames_of(BytesView input) {
  Bytes bytes = encode({.type = Type::kSettings});
  while (!input.empty()) {
    Frame frame{.type = static_cast<Type>(take_byte(input) % 11)};
    frame.flags = static_cast<std::uint8_t>(take_byte(input));
    frame.call = static_cast<CallId>(take_byte(input) % 32);
    const std::size_t length = take_byte(input);
    frame.payload = input.substr(0, length);
    input.remove_prefix(frame.payload.size());
    if (frame.type == Type::kHeaders && length == 0) {
      frame.payload = header_block(request_headers("/Method"));
    }
    bytes += encode(frame);
  }
  return bytes;
}

std::string events_of(BytesView bytes, std::size_t piece) {
  End server{.session{Session::Side::kServer, kLimits, kNow}};
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size()))) {
    server.session.receive(kNow, bytes.substr(0, piece));
    while (std::optional<Event> event = server.session.next_event()) {
      server.events.push_back(std::move(*event));
    }
  }
  return server.text();
}

// Sends each message back, and answers each finished request.
class Echo {
 public:
  void receive(BytesView bytes) {
    server_.receive(kNow, bytes);
    while (std::optional<Event> event = server_.next_event()) handle(std::move(*event));
    Bytes output;
    server_.take_output(output, SIZE_MAX);
  }

 private:
  void handle(Event event) {
    if (event.kind == Kind::kBegun) {
      require(open_.insert(event.call).second, "a call begins once");
      require(open_.size() <= kLimits.calls, "no more calls than allowed");
    }
    // The client may have cancelled the call before the answer.
    if (event.kind == Kind::kOver && answered_.erase(event.call) == 1) return;
    require(open_.count(event.call) == 1, "a call has events from its beginning to its end");
    if (event.kind == Kind::kMessage) {
      require(event.message.size() <= kLimits.message_bytes, "no message is too long");
      server_.taken(event.call, event.message.size());
      server_.send(event.call, std::move(event.message));
    } else if (event.kind == Kind::kFinished) {
      server_.finish(event.call, {GrpcCode::kAborted, "enough"});
      answered_.insert(event.call);
    }
    if (event.kind == Kind::kFinished || event.kind == Kind::kOver) open_.erase(event.call);
  }

  Session server_{Session::Side::kServer, kLimits, kNow};
  std::set<CallId> open_;
  std::set<CallId> answered_;
};

void check(const Bytes& bytes) {
  const std::string whole = events_of(bytes, SIZE_MAX);
  const std::string single = events_of(bytes, 1);
  require(single == whole, "these events are the same:\n" + whole + "and one by one:\n" + single);
  Echo echo;
  for (std::size_t at = 0; at < bytes.size(); at += 50)
    echo.receive(BytesView(bytes).substr(at, 50));
}

}  // namespace
}  // namespace plumbline::http2::test

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline::http2::test;
  const std::string input(reinterpret_cast<const char*>(data), size);
  check(kPreface + input);
  check(kPreface + frames_of(input));
  return 0;
}
