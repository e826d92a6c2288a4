#include "real/plumbd/stores/etcd/maintenance_flags.h"

#include <algorithm>

#include "nodes/base/parse_number.h"
#include "nodes/etcd/memory_limit.h"
#include "nodes/etcd/snapshot/schema.h"
#include "real/plumbd/backup_file.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/etcd/etcd_member_flags.h"
#include "real/plumbd/stores/etcd/etcd_option.h"
#include "real/plumbd/stores/etcd/feature_gates.h"
#include "real/plumbd/stores/etcd/go_flags.h"
#include "real/plumbd/stores/etcd/kind.h"
#include "real/plumbd/stores/etcd/restored_directory.h"

namespace plumbline::process {
namespace {

Status set_retention(const MaintenanceFlags& flags, etcd::MaintenanceOptions& options) {
  const std::string text =
      flags.auto_compaction_retention.empty() ? "0" : flags.auto_compaction_retention;
  const std::optional<std::int64_t> number = parse_number<std::int64_t>(text);
  const std::string flag = "--auto-compaction-retention " + text;
  if (flags.auto_compaction_mode == "revision") {
    if (!number || *number < 0) return invalid(flag + " is no number of revisions");
    options.history_revisions = *number;
    return {};
  }
  const std::optional<Duration> age = parse_go_duration(number ? text + "h" : text);
  if (!age) return invalid(flag + " is no time; write a number of hours, or as 90s or 1h30m");
  options.history_age = *age;
  return {};
}

Status set_comparisons(MaintenanceFlags flags, ReplicaSettings& settings) {
  // etcd compares hashes that its compactions have made anyway. Each comparison here reads all
  // data.
  constexpr Duration kCompactHashCheckMin = seconds(300);
  const auto ignored = apply_feature_gates(flags);
  if (!ignored) return ignored.error();
  settings.without_effect.insert(settings.without_effect.end(), ignored->begin(), ignored->end());
  const std::string advice = " is no time; write it as 90s or 1h30m";
  const std::optional<Duration> every = parse_go_duration(flags.corrupt_check_time);
  if (!every) return invalid("--corrupt-check-time " + flags.corrupt_check_time + advice);
  const std::optional<Duration> other = parse_go_duration(flags.compact_hash_check_time);
  if (!other) return invalid("--compact-hash-check-time " + flags.compact_hash_check_time + advice);
  etcd::MaintenanceOptions& options = settings.mvcc.maintenance;
  options.compares_at_start = flags.initial_corrupt_check;
  const bool uses_other = flags.compact_hash_check && *every == Duration();
  options.compare_every = uses_other ? std::max(*other, kCompactHashCheckMin) : *every;
  return {};
}

// The rule is that of etcdutl.
Status set_bump(const MaintenanceFlags& flags, etcd::MaintenanceOptions& options) {
  if (flags.mark_compacted != (flags.bump_revision.value_or(0) > 0)) {
    return invalid(
        "--bump-revision above 0 and --mark-compacted need each other, so that watchers notice the "
        "jump; pass both or neither");
  }
  options.bump_revision = flags.bump_revision;
  return {};
}

Status set_memory(std::uint64_t mib, ReplicaSettings& settings) {
  if (mib == 0) return {};
  if (mib < etcd::kMemoryMibMin) {
    return invalid("--memory-mib-max " + std::to_string(mib) + " is too little; pass at least " +
                   std::to_string(etcd::kMemoryMibMin));
  }
  etcd::limit_memory(mib, settings.mvcc, settings.options);
  return {};
}

Status set_version(const std::string& text, etcd::MaintenanceOptions& options) {
  const auto is_number = [](const std::string& part) {
    return parse_number<std::uint16_t>(part) && (part == "0" || part.front() != '0');
  };
  const std::size_t last_dot = text.rfind('.');
  if (!text.starts_with("3.") || last_dot < 2 || !is_number(text.substr(2, last_dot - 2)) ||
      !is_number(text.substr(last_dot + 1))) {
    return invalid("--emulated-etcd-version " + text +
                   " is no version of etcd 3; write it as 3.5.13");
  }
  options.etcd_version = text;
  return {};
}

Status set_snapshot(const std::string& path, ReplicaSettings& settings) {
  // kubeadm leaves this state in the manifests of all members but the first.
  if (settings.naming && settings.naming->membership.founders() == 0) {
    return invalid(
        "--restore starts a first member of a new cluster; pass --initial-cluster-state new and "
        "an empty directory, or leave --restore out to join a cluster that runs");
  }
  const bool bootstraps = !settings.bootstrap.is_init && !settings.bootstrap.waits();
  if (bootstraps && (settings.options.join || settings.joining)) {
    return invalid(
        "--restore starts a first member of a new cluster; a member that joins receives its data "
        "from the leader, so leave the flag out");
  }
  if (Status own = check_is_not_of_etcd(path); !own) return own;
  const auto backup = open_backup(path, "a snapshot");
  if (!backup) return backup.error();
  settings.backup = *backup;
  return {};
}

void add_restore_flags(CLI::App& command, MaintenanceFlags& flags) {
  add_restore_flag(command, flags.restore);
  adder(command)("--bump-revision", flags.bump_revision,
                 "what the restore adds to the revision (default: more than clients can have seen)")
      ->check(CLI::Range(std::int64_t{0}, std::int64_t{etcd_file::kNumberMax}))
      ->needs("--restore")
      ->group(kEtcdOptions);
  command
      .add_flag("--mark-compacted", flags.mark_compacted,
                "compact the history up to that revision, so that watchers start again")
      ->envname("PLUMBLINE_MARK_COMPACTED")
      ->group(kEtcdOptions);
}

}  // namespace

void add_flags(CLI::App& command, MaintenanceFlags& flags) {
  const auto add = [&](const char* name, auto& value, const char* what) {
    return as_in_etcd(command.add_option(name, value, what))->capture_default_str();
  };
  add("--quota-backend-bytes", flags.quota_backend_bytes,
      "size of the data at which this member raises the alarm NOSPACE; 0: no limit");
  add("--auto-compaction-mode", flags.auto_compaction_mode, "the unit of the retention")
      ->check(CLI::IsMember({"periodic", "revision", ""}));
  add("--auto-compaction-retention", flags.auto_compaction_retention,
      "history to keep: hours or a time like 30m if periodic, otherwise revisions; 0: all");
  as_in_etcd(command.add_flag("--experimental-initial-corrupt-check", flags.initial_corrupt_check,
                              "compare the states of all members after the start"));
  add("--corrupt-check-time,--experimental-corrupt-check-time", flags.corrupt_check_time,
      "time between two comparisons of the states of all members; 0s: never");
  as_in_etcd(command.add_flag("--experimental-compact-hash-check-enabled", flags.compact_hash_check,
                              "compare the states of all members at intervals"));
  add("--compact-hash-check-time,--experimental-compact-hash-check-time",
      flags.compact_hash_check_time, "that interval; less than 5m counts as 5m");
  as_in_etcd(command.add_option("--feature-gates", flags.feature_gates,
                                "NAME=true,...: InitialCorruptCheck and CompactHashCheck work"))
      ->delimiter(',');
  // etcd does not have the rest.
  adder(command)("--emulated-etcd-version", flags.etcd_version,
                 "the version that it reports to clients, which choose features by it")
      ->capture_default_str()
      ->group(kEtcdOptions);
  CLI::Option& memory = *command.get_option(kMemoryFlag);
  memory.description(memory.get_description() + ". It also sizes the caches and the log of mvcc");
  add_restore_flags(command, flags);
}

Result<ReplicaSettings> with_maintenance(Result<ReplicaSettings> settings,
                                         const MaintenanceFlags& flags) {
  if (!settings) return settings;
  etcd::MaintenanceOptions& options = settings->mvcc.maintenance;
  options.quota_bytes =
      static_cast<std::uint64_t>(std::max<std::int64_t>(flags.quota_backend_bytes, 0));
  Status done = set_retention(flags, options);
  if (done) done = set_comparisons(flags, *settings);
  if (done) done = set_bump(flags, options);
  if (done) done = set_version(flags.etcd_version, options);
  if (done && settings->store == kMvccKind.name)
    done = set_memory(settings->memory_mib_max.value_or(0), *settings);
  if (done && settings->store != kMvccKind.name)
    return with_backup_for_one(std::move(settings), flags.restore);
  if (done && flags.restore && !is_left_over(*flags.restore, settings->data))
    done = set_snapshot(*flags.restore, *settings);
  if (done && !settings->backup && settings->naming && is_restored_by_etcd(settings->data))
    done = import_restored_directory(*settings);
  return done ? settings : done.error();
}

}  // namespace plumbline::process
