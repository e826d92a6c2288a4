#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/inputs/folder_view.h"
#include "sim/linux/protocol/host_layout.h"

namespace plumbline::supervisor {

// Makes this process root of a user namespace, which all supervisors of a campaign share. Throws
// Stopped.
void become_root();
// Enters new mounts, in which the machine's files are read-only, and adds what all hosts of a run
// share. Throws Stopped.
void leave_machine(const std::vector<HostLayout>& servers);
// After that: mounts the view, unless it is there already. Throws Stopped.
void show_checkout(const inputs::FolderView& view);

// The folders with the layers of overlays: in that of a host, and in kHostsFolder.
inline constexpr const char* kLayersOfHost = "layers";
inline constexpr const char* kSharedLayers = ".changes";
// Of a temporary folder, as the clients see it.
std::string layers_of_shared(const std::string& folder);
// The file in kHostsFolder that stands for kNameFiles[index].
inline std::string name_file_of(std::size_t index) { return ".names" + std::to_string(index); }
// For one mount, without those in it. Returns false, with errno, if Linux refuses.
bool make_read_only(const std::string& path);
// Lets the supervisor change the mount at `path` during `work`, also if it is read-only.
void while_writable(const std::string& path, const std::function<void()>& work);

// Keeps the namespaces for mounts, network and IPC in which it was constructed.
class Namespaces {
 public:
  Namespaces();

  void enter() const;
  // Enters new namespaces, which begin with the mounts of these and an empty /dev/shm.
  void enter_new_host() const;
  // Enters these namespaces, but with a copy of their mounts.
  void enter_with_own_mounts() const;
  // Where another process of this user finds their files.
  std::string root() const;

 private:
  std::array<Descriptor, 3> namespaces_;
  Descriptor root_;
};

}  // namespace plumbline::supervisor
