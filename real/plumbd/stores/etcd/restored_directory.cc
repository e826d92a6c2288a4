#include "real/plumbd/stores/etcd/restored_directory.h"

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <system_error>
#include <vector>

#include "nodes/etcd/snapshot/restored.h"
#include "nodes/service/directory/start.h"
#include "real/asio/directory_view.h"
#include "real/asio/posix_file.h"
#include "real/plumbd/backup_file.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_flags.h"

namespace plumbline::process {
namespace {

std::vector<etcd::RestoredMember> read_restored_members(const std::string& data) {
  std::ifstream file(data + "/member/wal/0000000000000000-0000000000000000.wal", std::ios::binary);
  Bytes beginning(file ? 256 << 10 : 0, '\0');
  file.read(beginning.data(), static_cast<std::streamsize>(beginning.size()));
  return etcd::read_restored_log(beginning);
}

// A folder `member` beside a store then always means that the operator has restored again.
void mark_as_imported(const std::string& data) {
  std::error_code failed;
  std::filesystem::rename(data + "/member", data + "/member.imported", failed);
  if (failed && failed != std::errc::no_such_file_or_directory) {
    log_line("warning", "cannot rename " + data + "/member: " + failed.message() +
                            "; remove it before the next start");
  }
  if (const Status synced = real::sync_path(data); !synced)
    log_line("warning", synced.error().detail + "; if the folder `member` returns, remove it");
}

}  // namespace

bool is_restored_by_etcd(const std::string& data) { return !read_restored_members(data).empty(); }

Result<EtcdFlags> with_restored_members(EtcdFlags flags, const std::string& data) {
  const std::vector<etcd::RestoredMember> members = read_restored_members(data);
  std::string list;
  for (const auto& [name, urls] : members) {
    for (const std::string& url : urls) list += (list.empty() ? "" : ",") + name + "=" + url;
  }
  std::set<std::string> names;
  std::istringstream given(flags.initial_cluster);
  for (std::string one; std::getline(given, one, ',');) names.insert(one.substr(0, one.find('=')));
  if (!names.empty() && names.size() != members.size()) {
    return invalid("data directory " + data + " was restored for the members " + list +
                   ", but --initial-cluster has " + flags.initial_cluster +
                   "; pass the same list to the restore and to each member");
  }
  if (names.empty() && members.size() > 1) flags.initial_cluster = list;
  flags.initial_cluster_state = "new";
  return flags;
}

Status import_restored_directory(ReplicaSettings& settings) {
  const std::string& data = settings.data;
  const auto view = real::DirectoryView::open(data, nullptr);
  const auto found = view ? directory::read_contents(view->place()) : view.error();
  if (!found) return found.error();
  if (found->has_log || settings.naming->membership.founders() == 0) {
    return invalid("data directory " + data +
                   " has a store, and a restored snapshot in its folder `member`; remove that "
                   "folder to keep the store, or restore to an empty directory");
  }
  const std::string path = data + "/member/snap/db";
  auto backup = open_backup(path, "a snapshot");
  if (backup) backup = etcd::open_restored_database(*backup);
  if (!backup) return invalid("cannot import " + path + ": " + backup.error().detail);
  settings.backup = *backup;
  settings.release_backup = [data] { mark_as_imported(data); };
  return {};
}

}  // namespace plumbline::process
