#include "real/plumbd/stores/etcd/kind.h"

#include <cstdio>

#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/survey/survey.h"
#include "real/plumbd/replica_process.h"
#include "real/plumbd/stores/etcd/dkv_variables.h"
#include "real/plumbd/stores/etcd/membership_file.h"
#include "real/plumbd/stores/etcd/mvcc_driver.h"

namespace plumbline::process {
namespace {

Exit run_dkv(int argc) {
  if (argc == 1) return run_or_refuse(read_dkv_variables(), "dkv");
  std::fprintf(stderr,
               "dkv: it takes no arguments, only the variables DKV_NODE_ID, DKV_RPC_PORT,"
               " DKV_REST_PORT, DKV_DB_PATH, DKV_CLUSTER, DKV_LOG_LEVEL, DKV_INSECURE, and those"
               " for TLS, such as DKV_CERT_FILE\n");
  return Exit::kUsage;
}

std::optional<std::string> require_accounts(ReplicaSettings& settings) {
  settings.mvcc.accounts.are_required = true;
  return std::nullopt;
}

Result<std::string> restore_mvcc(World& world, const ReplicaSettings& settings) {
  const auto revision =
      etcd::restore_store(world, settings.options, settings.mvcc, *settings.backup);
  if (!revision) return revision.error();
  return "of revision " + std::to_string(revision->value);
}

// Only a member that runs with the flags of etcd has a name.
std::string inspect_membership(const std::string& data, salvage::Report& report) {
  const auto stored = read_membership(data);
  if (!stored && stored.error().code != Errc::kNotFound) report.add_damage(stored.error().detail);
  if (!stored || stored->name().empty()) return "";
  report.add_line("name", stored->name());
  return "plumbd replica --name " + stored->name() + " --data-dir " + data +
         " --listen-peer-urls http://HOST:PORT --listen-client-urls http://HOST:PORT";
}

}  // namespace

const StoreKind kMvccKind{
    .name = "mvcc",
    .store_flag_help = "mvcc for etcd's clients",
    .alias = "dkv",
    .run_alias = run_dkv,
    .default_listen = "127.0.0.1:2379",
    .protect_clients = require_accounts,
    .complete = await_seat,
    .make_driver = make_driver<MvccDriver>,
    .restore = restore_mvcc,
    .engine = {.survey = etcd::survey_mvcc},
    .inspect_files = inspect_membership,
};

}  // namespace plumbline::process
