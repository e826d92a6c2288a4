#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "sim/linux/files/mirror.h"

// The files of a host. They are real files in memory, so the kernel does reads, mappings and locks.
// The model adds what such files lack: it reports each change to the Mirror, lets syncs wait for
// the simulated disk, injects that disk's errors, and hides numbers that differ between runs.
//
// make_file_model() returns the Model (host.h), which offers a call to each family below until one
// takes it. The handle functions work like those of calls.h. The state that they share, with its
// invariants, is in mirror.h.
namespace plumbline::supervisor {

std::unique_ptr<Model> make_file_model(Host& host);

// Where a call has a path: the indexes of two arguments. With `path` alone it begins in the working
// directory, and `folder` alone is a descriptor of the file.
struct PathArgument {
  int folder = -1;
  int path = -1;
  bool follows_link = true;
};
// The path under which the supervisor finds the same file.
std::string locate(const Program& program, const Thread& thread, const Call& call,
                   const PathArgument& where);
// The same for a link to a file of the thread. Images have such links from logs to /dev/stdout.
std::string follow_to_own(const Thread& thread, const std::string& path);
RealFile find_file(const Program& program, const Thread& thread, const Call& call,
                   const PathArgument& where);

// name_calls.cc: creates, renames and removes files.
bool handle_name_call(Mirror& mirror, Thread& thread, const Call& call);

// content_calls.cc: reads, writes, syncs and O_DIRECT.
bool handle_content_call(Mirror& mirror, Thread& thread, const Call& call);
// REQUIRES: `file` is borrowed from a thread.
void set_direct(Mirror& mirror, const RealFile& file, bool is_direct);

// copy_calls.cc: sendfile, splice and their kin.
bool handle_copy_call(Mirror& mirror, Thread& thread, const Call& call);

// size_calls.cc: truncate and fallocate.
bool handle_size_call(Mirror& mirror, Thread& thread, const Call& call);
// REQUIRES: the file is on the disk.
void punch_hole(Mirror& mirror, const RealFile& file, off_t from, off_t to);

// mapping_calls.cc: shared mappings. It sets the flag at the first one that mprotect could make
// writable; until then, that frequent call needs no look at /proc.
bool handle_mapping_call(Mirror& mirror, bool& has_read_only_mapping, Thread& thread,
                         const Call& call);

// attribute_calls.cc: changes of modes, owners, times and flags.
bool handle_attribute_call(Mirror& mirror, Thread& thread, const Call& call);

// stat_calls.cc: stat and statfs, without the numbers that differ between runs.
struct ShownNumbers {
  explicit ShownNumbers(const Mirror& mirror);
  void follow_fork(const Renumbering& numbers);
  dev_t device_of(dev_t real);
  // Of a file that is not on the disk. Those of the run have other real numbers in a fork.
  ino_t inode_of(const struct stat& real);

  KernelState& kernel;
  std::map<dev_t, dev_t> devices;
  dev_t last_device = 0;
  dev_t last_virtual_device = 0;  // up to this one, real times say nothing about contents
  std::set<dev_t> of_run;         // the real devices that the run has mounted
  std::map<FileKey, ino_t> inodes;
  ino_t last_inode = 0;
};
struct stat show_status(const Mirror& mirror, ShownNumbers& shown, const RealFile& file);
bool handle_stat_call(Mirror& mirror, ShownNumbers& shown, Thread& thread, const Call& call);
// mount_list.cc: /proc/mounts, or with numbers mountinfo.
std::string mounts_text(const Host& host, ShownNumbers& shown, bool has_numbers);
// folder_calls.cc: getdents64.
void list_folder(Mirror& mirror, ShownNumbers& shown, Thread& thread, const Call& call);

}  // namespace plumbline::supervisor
