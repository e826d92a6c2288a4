// The only file that includes Boost.Beast, which compiles slowly. Its parser reads heads alone: for
// some malformed chunks it ends the process by an assertion.

#include "network/http1/request_reader.h"

#include <algorithm>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>

namespace plumbline::http1 {
namespace {

namespace beast = boost::beast;
namespace http = boost::beast::http;

constexpr BytesView kHeadEnd = "\r\n\r\n";
constexpr unsigned kVersion11 = 11;

std::string lower_case(beast::string_view text) {
  std::string result(text);
  for (char& c : result) c = beast::detail::ascii_tolower(c);
  return result;
}

// The body has an encoding that BodyReader does not know, or an end that is not clear.
bool has_other_encoding(const http::request<http::empty_body>& message) {
  const auto [first, last] = message.equal_range(http::field::transfer_encoding);
  if (first == last) return false;
  return message.version() != kVersion11 || std::next(first) != last ||
         !beast::iequals(first->value(), "chunked");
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
  const std::size_t end = BytesView(unread_).substr(0, limits_.head_bytes).find(kHeadEnd);
  if (end == BytesView::npos) {
    if (unread_.size() >= limits_.head_bytes) error_ = 431;
    return;
  }
  const std::size_t size = end + kHeadEnd.size();
  parse_head(BytesView(unread_).substr(0, size));
  unread_.erase(0, size);
}

void RequestReader::parse_head(BytesView head) {
  http::request_parser<http::empty_body> parser;
  parser.header_limit(static_cast<std::uint32_t>(limits_.head_bytes));
  parser.skip(true);
  beast::error_code problem;
  const std::size_t used = parser.put({head.data(), head.size()}, problem);
  if (problem || used != head.size() || !parser.is_done()) {
    error_ = problem == http::error::bad_version ? 505 : 400;
    return;
  }
  const auto& message = parser.get();
  if (has_other_encoding(message)) {
    error_ = 501;
    return;
  }
  const beast::string_view target = message.target();
  const std::size_t path_size = std::min(target.find('?'), target.size());
  request_ = {.method = std::string(message.method_string()),
              .path = std::string(target.substr(0, path_size)),
              .query = std::string(target.substr(std::min(path_size + 1, target.size()))),
              .keep_alive = message.keep_alive(),
              .takes_chunks = message.version() > 10};
  for (const auto& field : message) {
    request_.headers.emplace_back(lower_case(field.name_string()), std::string(field.value()));
  }
  const auto length = parser.content_length();
  body_.emplace(limits_, parser.chunked() ? std::nullopt : std::optional(length.value_or(0)));
  expects_continue_ = beast::iequals(message[http::field::expect], "100-continue");
}

}  // namespace plumbline::http1
