#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "network/http1/message.h"

// The syntax that requests and answers share (RFC 9112, sections 2, 5 and 6).
namespace plumbline::http1 {

// Why a message cannot be read.
struct Malformed {
  int status;  // for a client that has sent it
  const char* why;
};

// The size of the first line and the headers, with the empty line after them. 0 if that has not
// arrived. A line of a head ends with LF or with CR LF.
std::size_t size_of_head(BytesView bytes);
// Removes the first line from `head`, and returns it without its end.
BytesView take_line(BytesView& head);

// Where the body ends. With neither, a request has no body, and an answer ends with its connection.
struct Framing {
  bool is_chunked = false;
  std::optional<std::uint64_t> length;
};
// Refuses headers that a proxy could read in another way than this function.
std::optional<Malformed> parse_framing(const Headers& headers, Framing& framing);

bool has_header(const Headers& headers, BytesView name);
// Whether the list in the headers called `name` has `element`, with any parameters after a
// semicolon. Both arguments are in lower case.
bool lists(const Headers& headers, BytesView name, BytesView element);

// A tab does not count.
bool has_control(BytesView text);
BytesView without_spaces(BytesView text);

}  // namespace plumbline::http1
