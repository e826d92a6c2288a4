#include "network/http1/client.h"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <utility>

#include "network/http1/body_reader.h"
#include "network/http1/head_parser.h"
#include "nodes/base/ledger_marks.h"
#include "nodes/base/marks.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/why.h"
#include "nodes/world/address.h"
#include "nodes/world/time_limit.h"

namespace plumbline::http1 {
namespace {

constexpr std::size_t kChunkBytes = 16u << 10;
// Of an answer that its reader has not taken yet.
constexpr std::size_t kUnreadBytesMax = 256u << 10;

Bytes encode(const Request& request, const Address& server) {
  Bytes bytes = request.method + " " + request.path;
  if (!request.query.empty()) bytes += "?" + request.query;
  bytes += " HTTP/1.1\r\nhost: " + text_of(server) + "\r\n";
  for (const auto& [name, value] : request.headers) bytes += name + ": " + value + "\r\n";
  const bool has_body =
      !request.body.empty() || request.method == "POST" || request.method == "PUT";
  if (has_body) bytes += "content-length: " + std::to_string(request.body.size()) + "\r\n";
  return bytes + "\r\n" + request.body;
}

// False if it is malformed.
bool parse_reply_head(BytesView head, Reply& reply) {
  constexpr std::size_t kStatusAt = 9;  // "HTTP/1.1 200 OK"
  const BytesView line = take_line(head);
  reply.status = parse_number<int>(line.substr(std::min(kStatusAt, line.size()), 3)).value_or(0);
  reply.headers.clear();
  return line.starts_with("HTTP/1.") && reply.status >= 100 && !parse_headers(head, reply.headers);
}

// Leaves no reader if the body ends with the connection. False if the headers are in conflict.
bool expect_body(const Request& request, const Reply& reply, const SizeLimits& limits,
                 std::optional<BodyReader>& body) {
  body.reset();
  Framing framing;
  if (request.method == "HEAD" || reply.status == 204 || reply.status == 304) {
    framing.length = 0;
  } else if (parse_framing(reply.headers, framing)) {
    return false;
  }
  if (framing.is_chunked || framing.length) body.emplace(limits, framing.length);
  return true;
}

// Moves what `body` understands out of `received`. True if the body needs further bytes.
bool feed(BodyReader& body, Bytes& received) {
  BytesView rest = received;
  body.read(rest);
  received.erase(0, received.size() - rest.size());
  return !body.complete() && body.error() == 0;
}

// A user can correct a failure of TLS only with its reason.
std::string describe(const Error& error, const std::string& otherwise) {
  return error.reason == Error::Reason::kTls ? error.detail : otherwise;
}

// After a version and a name, the rest of a path may be a key. etcd's paths have none.
std::string form_of(const Request& request) {
  const std::string& path = request.path;
  const bool has_version = path.starts_with("/v0/") || path.starts_with("/v1/");
  return request.method + " " +
         (path.starts_with("/v3") ? path : path.substr(0, path.find('/', has_version ? 4 : 1)));
}

void mark_end(const Client* client, int status, const Bytes& body) {
  if (!marks::are_read()) return;
  // 501 and 505 answer a request that the server does not know.
  const bool has_failed = status == 429 || (status >= 500 && status != 501 && status != 505);
  if (status < 400) return marks::end_request(client, marks::Answer::kServed);
  if (status == 401 || status == 403) marks::give_reason(client, why::kDenied);
  if (status == 404 || status == 501) marks::give_reason(client, why::kNotFound);
  if (status == 410 || status == 412) marks::give_reason(client, why::kOutdated);
  marks::end_request(client, has_failed ? marks::Answer::kFailed : marks::Answer::kDeclined,
                     std::to_string(status) + " " + body);
}

// The reason of a refusal follows its head, and the caller of a stream does not wait for it.
void mark_head(const Client* client, const Reply& reply, const Bytes& received) {
  const bool has_body = reply.header("content-length") == std::to_string(received.size()) ||
                        received.ends_with("0\r\n\r\n");
  if (reply.status < 400 || has_body) return mark_end(client, reply.status, received);
  marks::end_request(client, marks::Answer::kNone);
}

}  // namespace

const std::string& Reply::header(BytesView name) const {
  static const std::string kNone;
  const auto found = std::find_if(headers.begin(), headers.end(),
                                  [&](const auto& header) { return header.first == name; });
  return found == headers.end() ? kNone : found->second;
}

Client::Client(World& world, Address server, SizeLimits limits)
    : world_(world), server_(std::move(server)), limits_(limits) {}

Client::~Client() { drop(); }

void Client::drop() {
  if (worker_) world_.tasks.cancel(worker_);
  worker_ = {};
  connection_ = nullptr;
}

// Connecting has no time limit of its own, so that another fiber does it. That one also notices
// when the server closes an idle connection, on which a request would be lost.
bool Client::connect(Yield& yield, Instant deadline) {
  if (connection_ != nullptr && !connection_->ended && connection_->received.empty()) return true;
  drop();
  connection_ = std::make_shared<Connection>();
  worker_ = world_.tasks.spawn("http1.client", [&streams = world_.streams, server = server_,
                                                connection = connection_](Yield& own) {
    Result<std::unique_ptr<Stream>> stream = streams.connect(own, server);
    if (stream) {
      connection->stream = std::move(*stream);
      connection->changed.set();
      receive(own, *connection);
    } else {
      connection->problem = describe(stream.error(), "no connection to " + text_of(server));
    }
    connection->ended = true;
    connection->changed.set();
  });
  while (connection_->stream == nullptr && !connection_->ended) {
    connection_->changed.clear();
    if (!connection_->changed.wait_until(yield, world_.tasks, deadline)) return false;
  }
  return !connection_->ended;
}

void Client::receive(Yield& yield, Connection& connection) {
  std::array<char, kChunkBytes> chunk;
  for (;;) {
    const Result<std::size_t> size = connection.stream->read(yield, chunk);
    if (!size || *size == 0) {
      const std::string closed = "the server has closed the connection";
      connection.problem = size ? closed : describe(size.error(), closed);
      return;
    }
    connection.received.append(chunk.data(), *size);
    connection.changed.set();
    while (connection.received.size() > kUnreadBytesMax) {
      connection.taken.clear();
      connection.taken.wait(yield);
    }
  }
}

bool Client::wait_for_bytes(Yield& yield, Instant deadline) {
  connection_->changed.clear();
  return !connection_->ended && connection_->changed.wait_until(yield, world_.tasks, deadline);
}

Reply Client::fail(Reply reply, std::string problem) {
  marks::end_request(this, marks::Answer::kFailed, problem);
  if (reply.fate == Reply::Fate::kAnswered) reply.fate = Reply::Fate::kSilent;
  reply.status = 0;
  reply.problem = std::move(problem);
  drop();
  return reply;
}

Reply Client::begin(Yield& yield, const Request& request, Instant deadline) {
  drop();
  Reply reply = ask(yield, request, deadline);
  if (reply.status == 0) return reply;
  mark_head(this, reply, connection_->received);
  const SizeLimits endless{limits_.head_bytes, std::numeric_limits<std::size_t>::max()};
  if (expect_body(request, reply, endless, connection_->body)) return reply;
  return fail(std::move(reply), "the length of the answer is malformed");
}

Reply Client::ask(Yield& yield, const Request& request, Instant deadline) {
  Reply reply;
  if (marks::are_read()) marks::begin_request(this, server_.host, form_of(request));
  if (!connect(yield, deadline)) {
    std::string problem = std::move(connection_->problem);
    if (problem.empty())
      problem = because(why::kLate, "no connection to " + text_of(server_) + " in time");
    return fail(std::move(reply), because(why::kUnreachable, std::move(problem)));
  }
  reply.fate = Reply::Fate::kSilent;
  // The rest of the path may be a key.
  marks::name_call(server_.host, BytesView(request.path).substr(0, request.path.find('/', 1)));
  {
    const TimeLimit limit(world_.tasks, deadline, *connection_->stream);
    if (!connection_->stream->write(yield, encode(request, server_))) {
      const bool is_late = world_.clock.now() >= deadline;
      return fail(std::move(reply), is_late
                                        ? because(why::kLate, "the request was not sent in time")
                                        : because(why::kDisconnected, "the connection has broken"));
    }
  }
  return read_head(yield, deadline);
}

// Skips interim answers, such as "103 Early Hints".
Reply Client::read_head(Yield& yield, Instant deadline) {
  Reply reply{.fate = Reply::Fate::kAnswered};
  Bytes& received = connection_->received;
  for (std::size_t room = limits_.head_bytes; reply.status < 200;) {
    const std::size_t size = size_of_head(BytesView(received).substr(0, room));
    if (size == 0) {
      if (received.size() >= room) return fail(std::move(reply), "endless headers");
      if (wait_for_bytes(yield, deadline)) continue;
      return fail(std::move(reply), connection_->ended
                                        ? because(why::kDisconnected, connection_->problem)
                                        : because(why::kLate, "no answer in time"));
    }
    if (!parse_reply_head(BytesView(received).substr(0, size), reply))
      return fail(std::move(reply), "the answer is no HTTP/1.1");
    received.erase(0, size);
    room -= size;
  }
  return reply;
}

Reply Client::call(Yield& yield, const Request& request, Instant deadline) {
  Reply reply = ask(yield, request, deadline);
  if (reply.status == 0) return reply;
  if (!expect_body(request, reply, limits_, connection_->body) ||
      !read_body(yield, reply, deadline)) {
    std::string problem = because(why::kCutOff, "the answer is incomplete");
    if (world_.clock.now() >= deadline) problem += because(why::kLate, " at the time limit");
    return fail(std::move(reply), std::move(problem));
  }
  mark_end(this, reply.status, reply.body);
  if (lists(reply.headers, "connection", "close")) drop();
  return reply;
}

bool Client::read_body(Yield& yield, Reply& reply, Instant deadline) {
  if (!connection_->body) return false;  // it could be cut off without a sign
  BodyReader& body = *connection_->body;
  do {
    connection_->taken.set();
  } while (feed(body, connection_->received) && wait_for_bytes(yield, deadline));
  if (body.complete()) reply.body = body.take();
  return body.complete();
}

Reply ask(Yield& yield, World& world, const Address& server, const Request& request,
          Instant deadline) {
  return Client(world, server).call(yield, request, deadline);
}

Bytes Client::read(Yield& yield, Instant deadline) {
  while (connection_ != nullptr && connection_->received.empty()) {
    if (!wait_for_bytes(yield, deadline)) return {};
  }
  if (connection_ == nullptr) return {};
  connection_->taken.set();
  return std::exchange(connection_->received, {});
}

Bytes Client::read_decoded(Yield& yield, Instant deadline) {
  if (connection_ == nullptr || !connection_->body) return read(yield, deadline);
  for (;;) {
    const bool continues = feed(*connection_->body, connection_->received);
    Bytes bytes = connection_->body->take();
    connection_->taken.set();
    if (!bytes.empty() || !continues || !wait_for_bytes(yield, deadline)) return bytes;
  }
}

}  // namespace plumbline::http1
