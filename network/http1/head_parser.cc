// The only file that includes Boost.Beast, which compiles slowly. Its parser reads heads alone: for
// some malformed chunks it ends the process by an assertion.

#include "network/http1/head_parser.h"

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <utility>

#include "nodes/base/lower_case.h"
#include "nodes/base/parse_number.h"

namespace plumbline::http1 {
namespace {

namespace http = boost::beast::http;

// Beast throws for a header of 64 KiB.
constexpr std::uint32_t kParsedBytesMax = 63u << 10;

// 11 for a line that ends with " HTTP/1.1".
std::optional<unsigned> version_of(BytesView line) {
  const BytesView word = line.substr(line.rfind(' ') + 1);
  if (word.size() != 8 || !word.starts_with("HTTP/") || word[6] != '.') return std::nullopt;
  return parse_number<unsigned>(std::string{word[5], word[7]});
}

// Beast takes neither a bare LF nor a later minor version, which counts as 1.1.
Bytes normalize_head(BytesView head) {
  Bytes result(take_line(head));
  const unsigned version = version_of(result).value_or(0);
  if (version > 11 && version < 20) result.back() = '1';
  for (BytesView line = take_line(head); !line.empty(); line = take_line(head))
    result.append("\r\n").append(line);
  result.append("\r\n\r\n");
  return result;
}

Malformed explain_parser_error(const boost::beast::error_code& error, BytesView first_line) {
  switch (static_cast<http::error>(error.value())) {
    case http::error::bad_version:
      if (version_of(first_line).value_or(11) / 10 != 1)
        return {505, "unknown version; use HTTP/1.1"};
      [[fallthrough]];
    case http::error::bad_method:
    case http::error::bad_target:
      return {400, "this is no HTTP request; begin like GET /PATH HTTP/1.1"};
    case http::error::bad_content_length:
    case http::error::multiple_content_length:
    case http::error::bad_transfer_encoding:
      return {400, "use either one decimal content-length or one transfer-encoding"};
    case http::error::header_limit: return {431, "a header of the request is too long"};
    default: return {400, "a header is malformed; write NAME: VALUE, without spaces in NAME"};
  }
}

}  // namespace

std::optional<Malformed> parse_request_lines(BytesView head, Request& request,
                                             std::string& target) {
  const Bytes normal = normalize_head(head);
  http::request_parser<http::empty_body> parser;
  parser.header_limit(kParsedBytesMax);
  parser.skip(true);
  boost::beast::error_code error;
  parser.put({normal.data(), normal.size()}, error);
  const auto& message = parser.get();
  request.method = std::string(message.method_string());
  if (error) return explain_parser_error(error, take_line(head));
  target = std::string(message.target());
  request.takes_chunks = message.version() > 10;
  for (const auto& field : message)
    request.headers.emplace_back(lower_case(field.name_string()), std::string(field.value()));
  return std::nullopt;
}

// Beast reads headers only after a first line.
std::optional<Malformed> parse_headers(BytesView lines, Headers& headers) {
  Request request{.headers = std::move(headers)};
  std::string target;
  const auto problem =
      parse_request_lines(Bytes("GET / HTTP/1.1\n").append(lines), request, target);
  headers = std::move(request.headers);
  return problem;
}

}  // namespace plumbline::http1
