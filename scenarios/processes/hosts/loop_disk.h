#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "nodes/base/result.h"
#include "sim/linux/descriptors/descriptor.h"

namespace plumbline::harness {

// A file system on a loop device. Its image has no name, and the kernel frees the device with its
// last user. So both end with the harness. Errors: kIo.
class LoopDisk {
 public:
  struct Format {
    std::string type;  // ext4 or xfs
    std::string mkfs_options = {};
    std::string mount_options = {};
    unsigned long mount_flags = 0;
  };

  // The sparse image takes space in `folder`. REQUIRES: this thread has a mount namespace of its
  // own.
  static Result<std::unique_ptr<LoopDisk>> open(const std::string& folder,
                                                std::filesystem::path mount_point, Format format);
  // Formats the open file `image`, which has its final size.
  static Result<std::unique_ptr<LoopDisk>> open(int image, std::filesystem::path mount_point,
                                                Format format);
  // With an ext4 that writes as little as possible by itself.
  static Result<std::unique_ptr<LoopDisk>> open(const std::string& folder,
                                                std::filesystem::path mount_point);
  ~LoopDisk();
  LoopDisk(const LoopDisk&) = delete;
  LoopDisk& operator=(const LoopDisk&) = delete;

  // Drops all that is not synced. The disk fails every call until power_on().
  Status lose_power();
  bool has_power() const { return has_power_; }
  // REQUIRES: no process has a file open.
  Status power_on(const std::function<void()>& while_unmounted = {});
  // Takes all free space, or returns it.
  Status set_full(bool is_full);

 private:
  LoopDisk(std::filesystem::path mount_point, Format format)
      : mount_point_(std::move(mount_point)), format_(std::move(format)) {}
  Status attach(int image);
  Status mount();

  const std::filesystem::path mount_point_;
  const Format format_;
  std::string device_;
  Descriptor attached_;
  bool has_power_ = true;
  bool is_full_ = false;
};

}  // namespace plumbline::harness
