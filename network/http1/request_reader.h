#pragma once

#include <optional>

#include "network/http1/body_reader.h"
#include "network/http1/message.h"

namespace plumbline::http1 {

// Cuts the bytes of a client into requests: a value without I/O or clock. How the bytes are cut
// into pieces changes no request.
class RequestReader {
 public:
  explicit RequestReader(const SizeLimits& limits) : limits_(limits) {}

  void receive(BytesView bytes) { unread_.append(bytes); }
  // The next complete request.
  std::optional<Request> next();
  // A part of the next request has arrived.
  bool in_head() const { return !unread_.empty() && !body_; }
  // The body that is arriving; null between requests and within a head.
  BodyReader* body() { return body_ ? &*body_ : nullptr; }
  // The path of that request.
  const std::string& path() const { return request_.path; }
  // True once for a request whose client waits for "100 Continue" before it sends the body.
  bool take_expectation() { return std::exchange(expects_continue_, false); }
  // Not 0: the status for a client that has sent something else than a request, or too much. No
  // further request is read.
  int error() const { return error_; }
  // The answer for that error, as bytes.
  Bytes refusal() const;

 private:
  void read_head();
  void parse_head(BytesView head);

  const SizeLimits limits_;
  Bytes unread_;
  Request request_;                 // when its head is complete
  std::optional<BodyReader> body_;  // when the head is complete
  bool expects_continue_ = false;
  int error_ = 0;
  const char* problem_ = nullptr;  // why the head was refused
};

}  // namespace plumbline::http1
