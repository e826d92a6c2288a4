#include "network/http1/request_reader.h"

#include "network/http1/request_head.h"

namespace plumbline::http1 {
namespace {

// Some clients send an empty line after a body.
void drop_empty_lines(Bytes& bytes) {
  BytesView rest = bytes;
  while (rest.starts_with('\n') || rest.starts_with("\r\n")) take_line(rest);
  bytes.erase(0, bytes.size() - rest.size());
}

const char* explain(int error) {
  switch (error) {
    case 413: return "the body of the request is too long";
    case 414: return "the path and the query of the request are too long";
    case 431: return "the headers of the request are too long";
    default: return "a chunk or a trailer is malformed; check its size, and end lines with CR LF";
  }
}

}  // namespace

std::optional<Request> RequestReader::next() {
  if (error_ == 0 && !body_) read_head();
  if (error_ != 0 || !body_) return std::nullopt;
  BytesView rest = unread_;
  body_->read(rest);
  unread_.erase(0, unread_.size() - rest.size());
  error_ = body_->error();
  if (!body_->complete()) return std::nullopt;
  request_.body = body_->take();
  body_.reset();
  expects_continue_ = false;
  return std::exchange(request_, {});
}

void RequestReader::read_head() {
  drop_empty_lines(unread_);
  const BytesView bytes = BytesView(unread_).substr(0, limits_.head_bytes);
  const std::size_t size = size_of_head(bytes);
  if (size == 0) {
    if (bytes.size() < limits_.head_bytes) return;
    request_.method = bytes.substr(0, bytes.find(' '));  // for refusal()
    error_ = bytes.find('\n') == BytesView::npos ? 414 : 431;
    return;
  }
  parse_head(BytesView(unread_).substr(0, size));
  unread_.erase(0, size);
}

void RequestReader::parse_head(BytesView head) {
  Framing framing;
  if (const std::optional<Malformed> problem = parse_request_head(head, request_, framing)) {
    error_ = problem->status;
    problem_ = problem->why;
    return;
  }
  if (!framing.is_chunked && !framing.length) framing.length = 0;
  body_.emplace(limits_, framing.length);
  // A client of HTTP/1.0 would take "100 Continue" for the answer.
  expects_continue_ = request_.takes_chunks && lists(request_.headers, "expect", "100-continue");
}

Bytes RequestReader::refusal() const {
  const Bytes why = problem_ != nullptr ? problem_ : explain(error_);
  return encode({.status = error_, .body = why + "\n"}, request_.method, /*last=*/true);
}

}  // namespace plumbline::http1
