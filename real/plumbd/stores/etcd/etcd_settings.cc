#include "real/plumbd/stores/etcd/etcd_settings.h"

#include <algorithm>
#include <cctype>

namespace plumbline::process {
namespace {
namespace setting_table {

using enum EtcdSetting::Use;
using enum EtcdSetting::Type;

constexpr bool kWasExperimental = true;

struct SettingGroup {
  EtcdSetting::Use use;
  std::string_view reason;
  std::vector<EtcdSetting> settings;
};

const SettingGroup kGroups[] = {
    {kDecides,
     "members",
     {{"name"},
      {"data-dir"},
      {"listen-peer-urls"},
      {"initial-advertise-peer-urls"},
      {"initial-cluster"},
      {"initial-cluster-state"},
      {"initial-cluster-token"},
      {"strict-reconfig-check", kSwitch},
      {"force-new-cluster", kSwitch},
      {"max-learners", kNumber, kWasExperimental}}},
    {kDecides,
     "clients",
     {{"listen-client-urls"},
      {"listen-client-http-urls"},
      {"advertise-client-urls"},
      {"listen-metrics-urls"},
      {"enable-grpc-gateway", kSwitch}}},
    {kDecides,
     "TLS for clients",
     {{"cert-file"},
      {"key-file"},
      {"auto-tls", kSwitch},
      {"trusted-ca-file"},
      {"client-cert-auth", kSwitch},
      {"client-crl-file"},
      {"client-cert-allowed-hostname"}}},
    {kDecides,
     "TLS for peers",
     {{"peer-cert-file"},
      {"peer-key-file"},
      {"peer-auto-tls", kSwitch},
      {"peer-trusted-ca-file"},
      {"peer-client-cert-auth", kSwitch},
      {"peer-crl-file"},
      {"peer-cert-allowed-cn"},
      {"peer-cert-allowed-hostname"}}},
    {kDecides, "TLS for both", {{"cipher-suites"}, {"tls-min-version"}, {"tls-max-version"}}},
    {kDecides, "TLS for --join-to", {{"client-cert-file"}, {"client-key-file"}}},
    {kDecides, "accounts", {{"auth-token"}, {"auth-token-ttl", kNumber}, {"bcrypt-cost", kNumber}}},
    {kDecides,
     "space",
     {{"quota-backend-bytes", kNumber}, {"auto-compaction-mode"}, {"auto-compaction-retention"}}},
    {kTunes,
     "comparison of members",
     {{"experimental-initial-corrupt-check", kSwitch},
      {"InitialCorruptCheck", kGate},
      {"corrupt-check-time", kDuration, kWasExperimental},
      {"experimental-compact-hash-check-enabled", kSwitch},
      {"CompactHashCheck", kGate},
      {"compact-hash-check-time", kDuration, kWasExperimental}}},
    {kTunes,
     "timing",
     {{"heartbeat-interval", kNumber},
      {"election-timeout", kNumber},
      {"grpc-keepalive-interval", kDuration},
      {"grpc-keepalive-timeout", kDuration},
      {"watch-progress-notify-interval", kDuration, kWasExperimental}}},
    {kTunes,
     "limits",
     {{"snapshot-count", kNumber},
      {"snapshot-catchup-entries", kNumber, kWasExperimental},
      {"max-txn-ops", kNumber},
      {"max-request-bytes", kNumber},
      {"max-concurrent-streams", kNumber}}},
    {kTunes,
     "other",
     {{"config-file"}, {"feature-gates"}, {"AllAlpha", kGate}, {"log-level"}, {"log-format"}}},
    {kIgnored,
     "the engine is RocksDB, not bbolt",
     {{"backend-batch-interval"},
      {"backend-batch-limit"},
      {"backend-bbolt-freelist-type", kText, kWasExperimental},
      {"bootstrap-defrag-threshold-megabytes", kText, kWasExperimental},
      {"compaction-batch-limit", kText, kWasExperimental},
      {"compaction-sleep-interval", kText, kWasExperimental},
      {"memory-mlock", kSwitch, kWasExperimental},
      {"experimental-txn-mode-write-with-shared-buffer", kSwitch},
      {"TxnModeWriteWithSharedBuffer", kGate}}},
    {kIgnored,
     "the log is in the data directory, and is cut after each snapshot",
     {{"wal-dir"}, {"max-wals"}, {"max-snapshots"}}},
    {kIgnored, "writes are always synced", {{"unsafe-no-fsync", kSwitch}}},
    {kIgnored,
     "a defragmentation blocks no request",
     {{"experimental-stop-grpc-service-on-defrag", kSwitch}, {"StopGRPCServiceOnDefrag", kGate}}},
    {kIgnored,
     "this is always on",
     {{"pre-vote", kSwitch},
      {"socket-reuse-address", kSwitch},
      {"experimental-enable-lease-checkpoint", kSwitch},
      {"LeaseCheckpoint", kGate},
      {"experimental-enable-lease-checkpoint-persist", kSwitch},
      {"LeaseCheckpointPersist", kGate},
      {"FastLeaseKeepAlive", kGate}}},
    {kIgnored,
     "plumbd manages connections and requests in its own way",
     {{"initial-election-tick-advance", kSwitch},
      {"grpc-keepalive-min-time"},
      {"raft-read-timeout"},
      {"raft-write-timeout"},
      {"socket-reuse-port", kSwitch},
      {"SetMemberLocalAddr", kGate},
      {"PriorityRequest", kGate},
      {"AllBeta", kGate}}},
    {kIgnored, "automatic certificates are valid for 100 years", {{"self-signed-cert-validity"}}},
    {kIgnored,
     "all lines go to standard error",
     {{"logger"},
      {"log-outputs"},
      {"log-package-levels"},
      {"debug", kSwitch},
      {"enable-log-rotation", kSwitch},
      {"log-rotation-config-json"}}},
    {kIgnored,
     "all metrics are always on, and they count slow requests",
     {{"metrics"},
      {"warning-apply-duration", kText, kWasExperimental},
      {"warning-unary-request-duration", kText, kWasExperimental}}},
    {kIgnored,
     "there is no pprof and no OpenTelemetry",
     {{"enable-pprof", kSwitch},
      {"enable-distributed-tracing", kSwitch, kWasExperimental},
      {"distributed-tracing-address", kText, kWasExperimental},
      {"distributed-tracing-service-name", kText, kWasExperimental},
      {"distributed-tracing-instance-id", kText, kWasExperimental},
      {"distributed-tracing-sampling-rate", kText, kWasExperimental}}},
    {kIgnored, "there is no v2 API", {{"enable-v2", kSwitch}, {"v2-deprecation"}}},
    {kIgnored,
     "it only tunes discovery, a proxy or a downgrade",
     {{"discovery-fallback"},
      {"discovery-proxy"},
      {"discovery-srv-name"},
      {"discovery-dial-timeout"},
      {"discovery-request-timeout"},
      {"discovery-keepalive-time"},
      {"discovery-keepalive-timeout"},
      {"discovery-insecure-transport", kSwitch},
      {"discovery-insecure-skip-tls-verify", kSwitch},
      {"discovery-cert"},
      {"discovery-key"},
      {"discovery-cacert"},
      {"discovery-user"},
      {"discovery-password"},
      {"proxy-failure-wait"},
      {"proxy-refresh-interval"},
      {"proxy-dial-timeout"},
      {"proxy-write-timeout"},
      {"proxy-read-timeout"},
      {"downgrade-check-time", kText, kWasExperimental}}},
    {kRefused,
     "plumbd asks no discovery service; list the members in --initial-cluster",
     {{"discovery"}, {"discovery-srv"}, {"discovery-token"}, {"discovery-endpoints"}}},
    {kRefused,
     "plumbd is no proxy; give clients the addresses of the members",
     {{.name = "proxy", .harmless = "off"}}},
    {kRefused, "there is no v2 API; move its clients to v3", {{"experimental-enable-v2v3"}}},
    {kRefused,
     "the gateway refuses all web pages, whatever their origin and host; remove the setting",
     {{.name = "cors", .harmless = "*"}, {.name = "host-whitelist", .harmless = "*"}}},
    {kRefused,
     "a member has one certificate for its peers; let that of --peer-cert-file allow client "
     "authentication too",
     {{"peer-client-cert-file"}, {"peer-client-key-file"}}},
    {kRefused,
     "plumbd does not compare a peer's certificate with its address; restrict peers with "
     "--peer-cert-allowed-hostname",
     {{"peer-skip-client-san-verification", kSwitch, kWasExperimental, "true"}}},
};

std::vector<EtcdSetting> flatten() {
  std::vector<EtcdSetting> all;
  for (const SettingGroup& group : kGroups) {
    for (EtcdSetting setting : group.settings) {
      setting.use = group.use;
      setting.reason = group.reason;
      all.push_back(setting);
    }
  }
  return all;
}

}  // namespace setting_table
}  // namespace

std::vector<std::string> EtcdSetting::flags() const {
  if (type == Type::kGate) return {};
  std::vector<std::string> all{"--" + std::string(name)};
  if (was_experimental) all.push_back("--experimental-" + std::string(name));
  return all;
}

const std::vector<EtcdSetting>& etcd_settings() {
  static const std::vector<EtcdSetting> kAll = setting_table::flatten();
  return kAll;
}

const EtcdSetting* find_etcd_setting(std::string_view flag) {
  for (const EtcdSetting& setting : etcd_settings()) {
    if (flag.ends_with(setting.name) && std::ranges::count(setting.flags(), flag) != 0)
      return &setting;
  }
  return nullptr;
}

std::string etcd_variable_of(std::string_view flag) {
  std::string variable = "ETCD_" + std::string(flag.substr(2));
  for (char& c : variable) c = c == '-' ? '_' : static_cast<char>(std::toupper(c));
  return variable;
}

}  // namespace plumbline::process
