#include "real/plumbd/stores/etcd/etcd_flags.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>
#include <vector>

#include "real/plumbd/backup_file.h"
#include "real/plumbd/log_flags.h"
#include "real/plumbd/node_defaults.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/etcd/etcd_member_flags.h"
#include "real/plumbd/stores/etcd/etcd_option.h"
#include "real/plumbd/stores/etcd/go_flags.h"
#include "real/plumbd/stores/etcd/kind.h"
#include "real/plumbd/stores/etcd/membership_file.h"
#include "real/plumbd/stores/etcd/unused_flags.h"
#include "real/plumbd/stores/table.h"

namespace plumbline::process {
namespace {

// A member has either numbers, by the first of these, or a name, by the second.
constexpr std::array kFlagsOfNumbers = {
    "--node", "--peer",       "--listen",  "--members",    "--listen-peers",
    "--join", "--peers-file", "--replica", "--cluster-id", "--expect-cluster"};
constexpr std::array kFlagsOfNames = {"--data-dir",
                                      "--listen-client-urls",
                                      "--listen-client-http-urls",
                                      "--listen-peer-urls",
                                      "--initial-advertise-peer-urls",
                                      "--initial-cluster",
                                      "--initial-cluster-state",
                                      "--initial-cluster-token",
                                      "--force-new-cluster"};
// Members of both kinds have these.
constexpr std::array kFlagsOfEtcdMember = {"--name", "--advertise-client-urls", "--config-file"};
constexpr std::array kDefaultDirectories = {"plumbd-map", "plumbd-mvcc", "default.etcd"};

constexpr std::size_t kEtcdRequestBytesMax = 32 << 20;
constexpr std::size_t kBytesAroundRequest = 512 << 10;  // as in etcd
constexpr std::uint32_t kEtcdStreamsMax = 1 << 20;
constexpr Duration kNoKeepAlive = seconds(365LL * 24 * 3600);

template <class Names>
const char* first_given(const CLI::App& command, const Names& names) {
  const auto found = std::find_if(names.begin(), names.end(),
                                  [&](const char* name) { return command.count(name) != 0; });
  return found == names.end() ? nullptr : *found;
}

bool suggests_numbers(const CLI::App& command) {
  return first_given(command, kFlagsOfNumbers) != nullptr || command.count("--no-bootstrap") != 0;
}

auto etcd_adder(CLI::App& command) {
  return [&command](const char* name, auto& value, const char* what) {
    return as_in_etcd(command.add_option(name, value, what));
  };
}

void add_etcd_member_flags(CLI::App& command, EtcdFlags& flags) {
  const auto add = etcd_adder(command);
  add("--name", flags.name, "name of this member")->capture_default_str();
  add("--data-dir", flags.data_dir, "data directory (default: NAME.etcd)")->excludes("--data");
  // The image and the systemd unit set PLUMBLINE_DATA, so the user has chosen etcd's variable.
  if (const char* const folder = std::getenv("ETCD_DATA_DIR"); folder != nullptr && *folder != '\0')
    command.get_option("--data")->envname("");
  add("--listen-client-urls", flags.listen_client_urls, "URL,...: where it listens for clients")
      ->capture_default_str();
  add("--listen-client-http-urls", flags.listen_client_http_urls,
      "URL,...: further addresses for clients, which are not advertised");
  as_in_etcd(command.add_flag("--enable-grpc-gateway", flags.enable_grpc_gateway,
                              "serve the JSON gateway; on by default"));
  add("--advertise-client-urls", flags.advertise_client_urls,
      "URL,...: where clients reach it (default: --listen-client-urls)");
  add("--listen-peer-urls", flags.listen_peer_urls, "where it listens for other members")
      ->capture_default_str();
  add("--initial-advertise-peer-urls", flags.initial_advertise_peer_urls,
      "where other members reach it (default: as in --initial-cluster, or --listen-peer-urls)");
  add("--initial-cluster", flags.initial_cluster,
      "NAME=URL,...: the members at the first start (default: only this one)");
  add("--initial-cluster-state", flags.initial_cluster_state,
      "existing: `etcdctl member add` has added this member")
      ->check(CLI::IsMember({"new", "existing"}))
      ->capture_default_str();
  add("--initial-cluster-token", flags.initial_cluster_token,
      "distinguishes clusters with the same members")
      ->capture_default_str();
  as_in_etcd(command.add_flag("--force-new-cluster", flags.force_new_cluster,
                              "remove all other members, after the majority was lost"));
  command
      .add_flag("--heal", flags.heal,
                "with the flags of etcd: a member that has lost its data returns as a new member by"
                " itself, as it always does with --node")
      ->envname("PLUMBLINE_HEAL");
  as_in_etcd(command.add_flag("--strict-reconfig-check", flags.strict_reconfig_check,
                              "refuse changes of members that endanger the quorum; on by default"));
}

void add_etcd_limit_flags(CLI::App& command, EtcdFlags& flags) {
  const auto add = etcd_adder(command);
  const CLI::Range positive(1, 1 << 30);
  add("--heartbeat-interval", flags.heartbeat_interval, "the same as --heartbeat-ms")
      ->check(positive)
      ->excludes("--heartbeat-ms");
  add("--election-timeout", flags.election_timeout, "the same as --election-timeout-ms")
      ->check(positive)
      ->excludes("--election-timeout-ms");
  add("--snapshot-count", flags.snapshot_count, "the same as --snapshot-log-entries")
      ->check(CLI::Range(0, 1 << 30))
      ->excludes("--snapshot-log-entries");
  add("--snapshot-catchup-entries,--experimental-snapshot-catchup-entries",
      flags.snapshot_catchup_entries, "the same as --trailing-entries")
      ->check(CLI::Range(0, 1 << 30))
      ->excludes("--trailing-entries");
  add("--max-learners,--experimental-max-learners", flags.max_learners,
      "maximum number of learners")
      ->check(CLI::Range(0, 1 << 30))
      ->capture_default_str();
  add("--max-txn-ops", flags.max_txn_ops, "maximum number of operations in a transaction")
      ->check(positive)
      ->capture_default_str();
  add("--max-request-bytes", flags.max_request_bytes, "maximum size of a request")
      ->check(CLI::Range(std::size_t{1}, kEtcdRequestBytesMax))
      ->capture_default_str();
  add("--max-concurrent-streams", flags.max_concurrent_streams,
      "maximum number of open calls on one connection")
      ->check(CLI::Range(std::int64_t{0}, std::int64_t{UINT32_MAX}))
      ->capture_default_str();
  const auto add_duration = [&](const char* name, std::string& value, const char* what) {
    add(name, value, what)->capture_default_str()->check([](const std::string& text) {
      return parse_go_duration(text) ? "" : text + " is no duration; write it as 90s or 1h30m";
    });
  };
  add_duration("--grpc-keepalive-interval", flags.grpc_keepalive_interval,
               "silence of a client after which it gets a ping; 0: never");
  add_duration("--grpc-keepalive-timeout", flags.grpc_keepalive_timeout,
               "time for its answer; 0: no pings");
  add_duration("--watch-progress-notify-interval,--experimental-watch-progress-notify-interval",
               flags.watch_progress_interval,
               "time between progress reports to watchers that ask for them");
}

// Without either flag the timing is that of plumbd, whose pre-votes allow short timeouts.
void set_etcd_timing(const CLI::App& command, const EtcdFlags& etcd, ReplicaFlags& flags) {
  constexpr std::int64_t kEtcdHeartbeatMs = 100;
  constexpr std::int64_t kEtcdElectionMs = 1000;
  constexpr std::int64_t kHeartbeatsPerElection = 5;
  flags.snapshot_log_entries = etcd.snapshot_count.value_or(flags.snapshot_log_entries);
  flags.trailing_entries = etcd.snapshot_catchup_entries.value_or(flags.trailing_entries);
  if (!etcd.heartbeat_interval && !etcd.election_timeout) return;
  flags.has_election_timeout = true;
  if (command.count("--election-timeout-ms") == 0) {
    flags.election_timeout_ms = etcd.election_timeout.value_or(kEtcdElectionMs);
  }
  if (command.count("--heartbeat-ms") == 0) {
    flags.heartbeat_ms = etcd.heartbeat_interval.value_or(std::clamp<std::int64_t>(
        flags.election_timeout_ms / kHeartbeatsPerElection, 1, kEtcdHeartbeatMs));
  }
}

void set_etcd_limits(const EtcdFlags& etcd, ReplicaSettings& settings) {
  const auto duration = [](const std::string& text) {
    return parse_go_duration(text).value_or(Duration{});
  };
  etcd::Options& options = settings.mvcc;
  options.members.is_strict = etcd.strict_reconfig_check;
  options.members.learners_max = etcd.max_learners;
  options.has_gateway = etcd.enable_grpc_gateway;
  options.requests = {.txn_operations = etcd.max_txn_ops, .bytes = etcd.max_request_bytes};
  http2::Limits& limits = options.connections;
  if (etcd.max_concurrent_streams != 0)
    limits.calls = std::min(etcd.max_concurrent_streams, kEtcdStreamsMax);
  limits.message_bytes = etcd.max_request_bytes + kBytesAroundRequest;
  limits.silence = duration(etcd.grpc_keepalive_interval);
  limits.ping_wait = duration(etcd.grpc_keepalive_timeout);
  if (limits.silence == Duration{} || limits.ping_wait == Duration{}) limits.silence = kNoKeepAlive;
  if (const Duration interval = duration(etcd.watch_progress_interval); interval != Duration{}) {
    options.progress_interval = std::max(interval, milliseconds(100));  // as in etcd
  }
  // A member stores what its leader has accepted, whatever its own limit is.
  settings.options.log.record_bytes_max = kEtcdRequestBytesMax + kBytesAroundRequest;
}

Result<ReplicaSettings> understand_numbered(const CLI::App& command, const ReplicaFlags& flags,
                                            const EtcdFlags& etcd) {
  if (const char* const named = first_given(command, kFlagsOfNames)) {
    return invalid(std::string(named) + " cannot be used with " +
                   first_given(command, kFlagsOfNumbers) +
                   "; describe the members either by the flags of etcd or by those of plumbd");
  }
  if (const Status own = check_is_not_of_etcd(flags.data); !own) return own.error();
  Result<ReplicaSettings> settings = understand(flags);
  if (!settings) return settings;
  if (command.count("--name") != 0) settings->options.name = etcd.name;
  const Status advertised = set_client_urls(etcd.advertise_client_urls, *settings);
  return advertised ? settings : advertised.error();
}

// Members of both kinds take --no-bootstrap. If no other flag decides, it means numbers, unless an
// operator has added it to the command of a member that has begun with a name.
bool has_name(const CLI::App& command, const ReplicaFlags& flags, const EtcdFlags& etcd) {
  if (first_given(command, kFlagsOfNumbers) != nullptr) return false;
  if (!suggests_numbers(command) || first_given(command, kFlagsOfNames) != nullptr) return true;
  if (flags.bootstrap.is_init || (flags.data.empty() && owner_of_directory("plumbd-mvcc")))
    return false;
  const auto stored = read_membership(flags.data.empty() ? etcd.name + ".etcd" : flags.data);
  return stored && !stored->name().empty();
}

const CLI::Option* first_etcd_option(const CLI::App& command) {
  const std::vector<const CLI::Option*> given = command.get_options([](const CLI::Option* option) {
    return option->get_group() == kEtcdOptions && option->count() != 0;
  });
  return given.empty() ? nullptr : given.front();
}

bool restores_mvcc(const CLI::App& command, const ReplicaFlags& flags) {
  if (command.count("--restore") == 0) return false;
  const std::string& file = command.get_option("--restore")->results().back();
  // The flag may have stayed in the command of a map, whose file is gone by now.
  const auto owner = owner_of_directory(flags.data.empty() ? "plumbd-" + flags.store : flags.data);
  if (owner && owner->store == flags.store && ::access(file.c_str(), F_OK) != 0) return false;
  return store_of_backup(file).empty();
}

// Without --store, only the members or the backup decide. A flag for tuning must not change which
// data the node serves.
Result<std::string> choose_store(const CLI::App& command, const ReplicaFlags& flags) {
  const bool is_given = command.count("--store") != 0;
  if (!is_given &&
      (first_given(command, kFlagsOfNames) != nullptr ||
       first_given(command, kFlagsOfEtcdMember) != nullptr || restores_mvcc(command, flags)))
    return std::string(kMvccKind.name);
  const CLI::Option* const option = first_etcd_option(command);
  if (option == nullptr || &kind_named(flags.store) == &kMvccKind) return flags.store;
  if (is_given) {
    return invalid("--store " + flags.store + " cannot be used with the flags of etcd or its " +
                   "variables ETCD_...; remove them, or pass --store mvcc");
  }
  return invalid(option->get_name() + " (" + option->get_envname() +
                 ") is only for the MVCC store; add --store mvcc, or remove it");
}

// Another flag may have led to another default directory, where the node would begin empty.
Status check_default_directory(const CLI::App& command, const ReplicaSettings& settings) {
  const bool is_new = !owner_of_directory(settings.data) && command.count("--join-to") == 0 &&
                      std::ranges::count(kDefaultDirectories, settings.data) != 0;
  for (const char* const other : kDefaultDirectories) {
    const auto owner = other == settings.data ? std::nullopt : owner_of_directory(other);
    if (!owner || (owner->store == settings.store ? !is_new : command.count("--store") != 0))
      continue;
    return invalid("this command would use the directory " + settings.data + ", but " + other +
                   " has a store of the kind " + owner->store + "; choose with " +
                   (owner->store == settings.store ? "--data" : "--store, or with --data"));
  }
  return {};
}

}  // namespace

void add_flags(CLI::App& command, EtcdFlags& flags) {
  add_etcd_member_flags(command, flags);
  add_etcd_limit_flags(command, flags);
  add_log_flags(command);
  for (const char* const name : {"--log-level", "--log-format"}) {
    CLI::Option& option = *command.get_option(name);
    const std::string variable = etcd_variable_of(name);
    if (std::getenv(option.get_envname().c_str()) == nullptr &&
        std::getenv(variable.c_str()) != nullptr)
      option.envname(variable);
  }
  // apply_config_file() reads it before the flags are parsed.
  as_in_etcd(command.add_option("--config-file", "etcd's settings in YAML"))->type_name("FILE");
  add_unused_flags(command);
}

bool has_etcd_option(const CLI::App& command) { return first_etcd_option(command) != nullptr; }

Result<ReplicaSettings> understand(const CLI::App& command, ReplicaFlags flags,
                                   const EtcdFlags& etcd) {
  const Result<std::string> store = choose_store(command, flags);
  if (!store) return store.error();
  flags.store = *store;
  const Result<std::vector<std::string>> unused = find_unused_flags(command);
  if (!unused) return unused.error();
  const auto is_in_name = [](char c) { return c >= ' ' && c <= '~' && c != ',' && c != '='; };
  if (etcd.name.empty() || !std::all_of(etcd.name.begin(), etcd.name.end(), is_in_name)) {
    return invalid("--name \"" + etcd.name + "\" is no name; use ASCII without , and =");
  }
  set_etcd_timing(command, etcd, flags);
  if (flags.heartbeat_ms >= flags.election_timeout_ms && etcd.heartbeat_interval) {
    return invalid("--heartbeat-interval " + std::to_string(flags.heartbeat_ms) +
                   " is not less than --election-timeout " +
                   std::to_string(flags.election_timeout_ms));
  }
  const bool is_named = &kind_named(flags.store) == &kMvccKind && has_name(command, flags, etcd);
  const bool has_default_directory = flags.data.empty() && etcd.data_dir.empty();
  Result<ReplicaSettings> settings = is_named ? understand_named(command, std::move(flags), etcd)
                                              : understand_numbered(command, flags, etcd);
  if (settings && has_default_directory) {
    if (const Status own = check_default_directory(command, *settings); !own) return own.error();
  }
  if (!settings || &kind_named(settings->store) != &kMvccKind) return settings;
  set_etcd_limits(etcd, *settings);
  settings->without_effect.insert(settings->without_effect.end(), unused->begin(), unused->end());
  return settings;
}

}  // namespace plumbline::process
