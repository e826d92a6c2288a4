#include "real/tls/names.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <string_view>
#include <vector>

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

struct Host {
  bool is_address = false;
  std::string text;  // 16 bytes, or a name or pattern in lower case

  bool covers(const Host& other) const {
    if (is_address != other.is_address) return false;
    return is_address ? text == other.text : matches_name(text, other.text);
  }
};

std::vector<Host> hosts_of(const X509* certificate) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<Host> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME& name = *sk_GENERAL_NAME_value(names.get(), i);
    if (name.type == GEN_DNS) hosts.push_back({false, lower_case(bytes_in(name.d.dNSName))});
    if (name.type == GEN_IPADD) hosts.push_back({true, as_ipv6(bytes_in(name.d.iPAddress))});
  }
  return hosts;
}

}  // namespace

bool is_for_host(const X509* certificate, const std::string& host) {
  const std::string address = ip_address_in(host);
  const Host wanted{!address.empty(), address.empty() ? lower_case(host) : address};
  return std::ranges::any_of(hosts_of(certificate),
                             [&](const Host& one) { return one.covers(wanted); });
}

bool keeps_a_host(const X509* renewed, const X509* former) {
  const std::vector<Host> before = hosts_of(former);
  for (const Host& now : hosts_of(renewed)) {
    for (const Host& one : before) {
      if (now.covers(one) || one.covers(now)) return true;
    }
  }
  return before.empty();
}

bool is_ip_address(const std::string& host) { return !ip_address_in(host).empty(); }

}  // namespace plumbline::tls
