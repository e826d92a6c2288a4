#include "real/process/metrics_flags.h"

#include <string_view>

#include "real/asio/address.h"
#include "real/process/etcd_option.h"
#include "real/process/node_flags.h"

namespace plumbline::process {

void add_flags(CLI::App& command, MetricsFlags& flags) {
  as_in_etcd(command.add_option("--listen-metrics-urls", flags.urls,
                                "URL,...: further addresses for /metrics and the health checks"))
      ->delimiter(',');
}

Result<ReplicaSettings> with_metrics(Result<ReplicaSettings> settings, const MetricsFlags& flags,
                                     bool insecure) {
  if (!settings) return settings;
  constexpr std::string_view kScheme = "http://";
  for (const std::string& url : flags.urls) {
    const std::string given = "--listen-metrics-urls " + url;
    if (settings->store != "mvcc") return invalid(given + " needs --store mvcc");
    if (!url.starts_with(kScheme)) return invalid(given + " is no URL; write http://HOST:PORT");
    const Result<Address> address =
        parse_listen("--listen-metrics-urls", url.substr(kScheme.size()), insecure);
    if (!address) return address.error();
    settings->metrics_addresses.push_back(*address);
  }
  return settings;
}

}  // namespace plumbline::process
