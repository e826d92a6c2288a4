#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "nodes/base/ids.h"
#include "scenarios/processes/launch/namespaces.h"

// The mounts of the harness and its hosts. No other program sees them. Errors: kIo.
namespace plumbline::harness {

// All hosts share it.
std::string folder_of_hosts();
// Where the disk of a host is mounted. Its other files have this as their prefix.
std::string host_folder(NodeId node);
inline std::string host_data(NodeId node) { return host_folder(node) + "/data"; }
inline std::string host_changes(NodeId node) { return host_folder(node) + "/changes"; }
inline std::string host_tmpdir(NodeId node) { return host_folder(node) + "/tmp"; }

struct Mount {
  std::string source;
  std::string folder;
  bool is_writable = false;
};
// `table` is a file such as /proc/mounts.
std::vector<Mount> read_mounts(const std::string& table);
// Whether it is the disk of a host, or what mount_own_state() has mounted.
bool is_own_state(const Mount& mount);
// Whether it is one of our files beside the disks, such as the page of a clock, or records.
bool is_of_harness(const std::string& path);

// Moves the calling thread into new namespaces for network and mounts, which know the hosts' names.
Status leave_machine(std::int64_t hosts);
// Gives a host its own /proc, /sys and name.
Status furnish_host(const Namespaces& host, NodeId node);
// Gives a host its own shared memory, and its own view of `folders`, /tmp and /var/tmp, whose
// changes go to its disk. $TMPDIR is there too. If a folder of `shared` lies in one of those two,
// it stays that of the machine. Errors: also kInvalid.
Status mount_own_state(const Namespaces& host, NodeId node, const std::vector<std::string>& folders,
                       const std::vector<std::string>& shared);
// Undoes that after a loss of power, which takes all shared memory.
Status unmount_own_state(const Namespaces& host, const std::vector<std::string>& folders);
void remove_host_folders();

}  // namespace plumbline::harness
