#pragma once

#include <filesystem>
#include <string>

namespace plumbline::inputs {

// Programs find the folder `real` at the path `shown`. Both are absolute, or both are empty.
struct FolderView {
  std::string real = {};
  std::string shown = {};

  bool moves() const { return real != shown; }
  // Where this process finds what a program knows by this path.
  std::string real_path(const std::string& path) const;
  // The same for each path in a text, such as --config=/a/b or /a/bin:/usr/bin.
  std::string with_real_paths(std::string text) const;
};

// Whether it has the folder of a version control system.
bool is_top_of_checkout(const std::filesystem::path& folder);
// The nearest such folder at or above this one; otherwise this one.
std::filesystem::path top_of_checkout(const std::filesystem::path& folder);

// The view in which `folder` has the path `shown_as`, if that is not empty. It includes the
// folders above, as far as they belong to the checkout and have the same names in both paths.
FolderView view_of(const std::string& folder, const std::string& shown_as);

// Replaces the nearest existing folder above `path` by one in memory that has the same entries, and
// `path` too. The replacement is put together on top of `workplace`. Otherwise as mount_view().
bool add_folder_in_memory(const std::filesystem::path& path,
                          const std::filesystem::path& workplace);
// Mounts the view. No file of the machine changes. Returns false, with errno, if that is forbidden.
// REQUIRES: the process may mount, and shares its mounts with no process outside the run.
bool mount_view(const FolderView& view);
// The same in new namespaces, for which it needs no root. REQUIRES: the process has one thread.
bool enter_view(const FolderView& view);

}  // namespace plumbline::inputs
