#include "real/asio/server_name.h"

#include "nodes/base/lower_case.h"
#include "nodes/base/typed_text.h"

namespace plumbline::real {

Result<ServerName> parse_server(std::string_view typed) {
  std::string text = lower_case(std::string(trimmed(typed)));
  ServerName server;
  if (text.starts_with("http://") || text.starts_with("https://")) {
    server.scheme = text.substr(0, text.find(':'));
    text.erase(0, text.find('/') + 2);
    if (text.ends_with('/')) text.pop_back();
    if (text.find(':') == std::string::npos || text.ends_with(']'))
      text += server.scheme == "http" ? ":80" : ":443";
  }
  const Result<Address> address = parse_address(text);
  if (!address || address->port == 0 || text.find('/') != std::string::npos)
    return Error{Errc::kInvalid, "\"" + std::string(trimmed(typed)) + "\" is not HOST:PORT"};
  server.address = *address;
  return server;
}

}  // namespace plumbline::real
