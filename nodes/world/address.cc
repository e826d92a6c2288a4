#include "nodes/world/address.h"

#include "nodes/base/parse_number.h"

namespace plumbline {
namespace {

constexpr std::string_view kSocketPrefix = "unix://";

}  // namespace

Address socket_address(std::string_view path) { return {std::string(kSocketPrefix).append(path)}; }

std::string_view socket_path_of(const Address& address) {
  const std::string_view host = address.host;
  return host.substr(host.starts_with(kSocketPrefix) ? kSocketPrefix.size() : host.size());
}

Result<Address> parse_address(std::string_view text) {
  const Error bad{Errc::kInvalid, "address \"" + std::string(text) + "\" is not host:port"};
  const std::size_t colon = text.rfind(':');
  if (colon == text.npos) return bad;
  std::string_view host = text.substr(0, colon);
  const auto port = parse_number<std::uint16_t>(text.substr(colon + 1));
  if (host.size() >= 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != host.npos) {
    return bad;
  }
  if (host.empty() || !port) return bad;
  return Address{std::string(host), *port};
}

std::string text_of(const Address& address) {
  if (!socket_path_of(address).empty()) return address.host;
  const bool v6 = address.host.find(':') != address.host.npos;
  return (v6 ? "[" + address.host + "]" : address.host) + ":" + std::to_string(address.port);
}

}  // namespace plumbline
