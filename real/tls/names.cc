#include "real/tls/names.h"

#include <openssl/x509v3.h>

#include <string_view>

#include "nodes/base/lower_case.h"
#include "real/tls/owned.h"

namespace plumbline::tls {
namespace {

std::string bytes_in(const ASN1_STRING* text) {
  const unsigned char* const bytes = ASN1_STRING_get0_data(text);
  return {bytes, bytes + ASN1_STRING_length(text)};
}

// 192.0.2.1 and ::ffff:192.0.2.1 are the same address.
std::string as_ipv6(const std::string& address) {
  return address.size() == 4 ? std::string(10, '\0') + "\xff\xff" + address : address;
}

// Empty if the host is a name.
std::string ip_address_in(std::string host) {
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> address(a2i_IPADDRESS(host.c_str()));
  return address ? as_ipv6(bytes_in(address.get())) : std::string();
}

// No label is empty or begins with a hyphen. REQUIRES: lower case.
bool is_host_name(std::string_view name) {
  const std::string labels = "." + std::string(name) + ".";
  return labels.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == labels.npos &&
         labels.find("..") == labels.npos && labels.find(".-") == labels.npos;
}

// REQUIRES: lower case.
bool matches_name(std::string_view pattern, std::string_view name) {
  if (pattern == name) return !name.empty() && name != ".";
  if (name.ends_with('.')) name.remove_suffix(1);
  if (!is_host_name(name)) return false;
  if (!pattern.starts_with("*.")) return pattern == name;
  const std::size_t dot = name.find('.');
  return dot != name.npos && name.substr(dot) == pattern.substr(1);
}

}  // namespace

bool is_for_host(const X509* certificate, const std::string& host) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  const std::string address = ip_address_in(host);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME& name = *sk_GENERAL_NAME_value(names.get(), i);
    if (name.type != (address.empty() ? GEN_DNS : GEN_IPADD)) continue;
    if (address.empty() ? matches_name(lower_case(bytes_in(name.d.dNSName)), lower_case(host))
                        : as_ipv6(bytes_in(name.d.iPAddress)) == address) {
      return true;
    }
  }
  return false;
}

bool is_ip_address(const std::string& host) { return !ip_address_in(host).empty(); }

}  // namespace plumbline::tls
