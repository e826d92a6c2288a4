#include "network/http1/message.h"

namespace plumbline::http1 {
namespace {

const char* reason(int status) {
  switch (status) {
    case 200: return "OK";
    case 204: return "No Content";
    case 302: return "Found";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 410: return "Gone";
    case 412: return "Precondition Failed";
    case 413: return "Content Too Large";
    case 414: return "URI Too Long";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    case 505: return "HTTP Version Not Supported";
    case 507: return "Insufficient Storage";
    default: return "";
  }
}

}  // namespace

Bytes encode(const Response& response, const std::string& method, bool last) {
  constexpr std::size_t kUsualHeadBytes = 256;
  Bytes bytes;
  bytes.reserve(kUsualHeadBytes + (method == "HEAD" ? 0 : response.body.size()));
  bytes.append("HTTP/1.1 ").append(std::to_string(response.status)).append(" ");
  bytes.append(reason(response.status)).append("\r\n");
  const auto add = [&](BytesView name, BytesView value) {
    bytes.append(name).append(": ").append(value).append("\r\n");
  };
  for (const auto& [name, value] : response.headers) add(name, value);
  // Otherwise nginx holds the body back until a buffer is full.
  if (response.stream || response.chunks) add("x-accel-buffering", "no");
  add("connection", last ? "close" : "keep-alive");
  if (response.status != 204) {
    add("content-type", response.content_type);
    if (response.chunks) {
      add("transfer-encoding", "chunked");
    } else if (!response.stream) {
      add("content-length", std::to_string(response.body.size()));
    }
  }
  bytes += "\r\n";
  if (response.status != 204 && method != "HEAD") bytes += response.body;
  return bytes;
}

}  // namespace plumbline::http1
