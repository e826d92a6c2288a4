#include "real/plumbd/stores/etcd/metrics_flags.h"

#include <optional>

#include "nodes/etcd/members/url.h"
#include "real/asio/address.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/etcd/etcd_option.h"
#include "real/plumbd/stores/etcd/kind.h"
#include "real/plumbd/stores/table.h"

namespace plumbline::process {

void add_flags(CLI::App& command, MetricsFlags& flags) {
  as_in_etcd(command.add_option("--listen-metrics-urls", flags.urls,
                                "URL,...: further addresses for /metrics and the health checks"))
      ->delimiter(',');
}

Result<ReplicaSettings> with_metrics(Result<ReplicaSettings> settings, const MetricsFlags& flags,
                                     bool insecure) {
  if (!settings) return settings;
  const tls::Settings& tls = settings->tls.clients;
  for (const std::string& url : flags.urls) {
    const std::string given = "--listen-metrics-urls " + url;
    if (&kind_named(settings->store) != &kMvccKind) return invalid(given + " needs --store mvcc");
    const std::optional<etcd::Url> parsed = etcd::parse_url(url);
    if (!parsed) return invalid(given + " is no URL; write http://HOST:PORT or https://HOST:PORT");
    if (parsed->is_https && !tls.has_certificate())
      return invalid(given + " needs TLS for clients");
    const Result<Address> address =
        parse_listen("--listen-metrics-urls", text_of(parsed->address),
                     insecure || (parsed->is_https && tls.requires_certificates()));
    if (!address) return address.error();
    settings->metrics_urls.push_back(*parsed);
  }
  return settings;
}

}  // namespace plumbline::process
