#pragma once

#include <openssl/x509.h>

#include <string>

namespace plumbline::tls {

// Whether the certificate is for `host`, a name or an IP address. The rules are those of Go, so
// that certificates for etcd work: `*.etcd` matches e1.etcd, `e*.example.org` is no pattern, and a
// common name is no host name.
bool is_for_host(const X509* certificate, const std::string& host);
// Whether `renewed` is for at least one host of `former`, or that has no hosts.
bool keeps_a_host(const X509* renewed, const X509* former);
bool is_ip_address(const std::string& host);

}  // namespace plumbline::tls
