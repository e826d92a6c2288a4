#pragma once

#include <string>
#include <vector>

#include "sim/linux/files/disk_roots.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {

// The image and the mounts of a server's HostLayout. All functions throw Stopped.
class LayoutMounts {
 public:
  // Opens all that it needs of the machine, which a later mount may hide.
  explicit LayoutMounts(const Host& host);

  // With an image, this changes the root of the supervisor's present mount namespace.
  void mount_all(DiskRoots& roots);

 private:
  struct Opened {
    HostMount mount;
    Descriptor source;  // of a volume: the root of its image
  };

  void enter_image(DiskRoots& roots);
  const Opened& main_mount_of(const Opened& one) const;
  void mount_one(Opened& one, DiskRoots& roots);
  void mount_again(HostMount& mount, const HostMount& main, DiskRoots& roots) const;
  std::string prepare_volume(const Opened& one) const;
  void check_place(const Opened& one, const std::string& target) const;
  std::string next_layers();

  const Host& host_;
  Descriptor hosts_folder_;
  std::vector<Opened> mounts_;  // outer ones first
  int layers_ = 0;
};

}  // namespace plumbline::supervisor
