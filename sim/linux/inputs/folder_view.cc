#include "sim/linux/inputs/folder_view.h"

#include <sys/mount.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <fstream>
#include <string_view>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/inputs/mounts.h"

namespace plumbline::inputs {
namespace {

namespace fs = std::filesystem;

bool continues_name(char c) {
  return std::isalnum(c & 0xff) != 0 || (c & 0x80) != 0 ||
         std::string_view("._-+@~").find(c) != std::string_view::npos;
}

bool mount_at(const fs::path& from, const fs::path& to, unsigned long flags) {
  return ::mount(from.c_str(), to.c_str(), nullptr, flags, nullptr) == 0;
}

// Entries that have gone meanwhile, or that this user cannot reach, are left out.
void mount_entries(const fs::path& from, const fs::path& to) {
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(from, error)) {
    const fs::path copy = to / entry.path().filename();
    if (entry.is_symlink(error)) {
      fs::copy_symlink(entry, copy, error);
      continue;
    }
    if (entry.is_directory(error) ? fs::create_directory(copy, error) : std::ofstream(copy).good())
      mount_at(entry, copy, MS_BIND | MS_REC);
  }
}

}  // namespace

std::string FolderView::real_path(const std::string& path) const {
  const auto is_inside = [&](const std::string& one) {
    return (one + "/").starts_with(shown + "/");
  };
  if (!moves() || !is_inside(path)) return path;
  // A ".." may lead out of the view again.
  const std::string plain = fs::path(path).lexically_normal();
  return is_inside(plain) ? real + path.substr(shown.size()) : plain;
}

std::string FolderView::with_real_paths(std::string text) const {
  for (std::size_t at = 0; moves() && (at = text.find(shown, at)) != std::string::npos;) {
    const std::size_t end = at + shown.size();
    const bool is_whole = (at == 0 || !continues_name(text[at - 1])) &&
                          (end == text.size() || !continues_name(text[end]));
    if (is_whole) text.replace(at, shown.size(), real);
    at += is_whole ? real.size() : 1;
  }
  return text;
}

bool is_top_of_checkout(const fs::path& folder) {
  std::error_code error;
  return std::ranges::any_of(std::array{".git", ".hg", ".jj", ".svn"},
                             [&](const char* mark) { return fs::exists(folder / mark, error); });
}

fs::path top_of_checkout(const fs::path& folder) {
  for (fs::path above = folder; above.has_relative_path(); above = above.parent_path()) {
    if (is_top_of_checkout(above)) return above;
  }
  return folder;
}

FolderView view_of(const std::string& folder, const std::string& shown_as) {
  if (shown_as.empty()) return {folder, folder};
  fs::path real = folder;
  fs::path shown = shown_as;
  const fs::path top = top_of_checkout(real);
  while (real != top && real.filename() == shown.filename() && shown.parent_path() != "/") {
    real = real.parent_path();
    shown = shown.parent_path();
  }
  return {real, shown};
}

bool add_folder_in_memory(const fs::path& path, const fs::path& workplace) {
  std::error_code error;
  fs::path above = path;
  while (!fs::is_directory(above, error)) above = above.parent_path();
  const Descriptor original = open_path(above);
  // While it is unbindable, it does not appear within its own entries.
  if (::mount("tmpfs", workplace.c_str(), "tmpfs", 0, "mode=755") != 0 ||
      !mount_at("", workplace, MS_UNBINDABLE) || ::chdir(workplace.c_str()) != 0)
    return false;
  mount_entries(original.path(), ".");
  fs::create_directories(path.lexically_relative(above), error);
  return !error && mount_at("", ".", MS_PRIVATE) && mount_at(".", above, MS_MOVE) &&
         (above != "/" || ::chroot(".") == 0);
}

bool mount_view(const FolderView& view) {
  const Descriptor real = open_path(view.real);
  std::error_code error;
  return (fs::is_directory(view.shown, error) || add_folder_in_memory(view.shown, view.real)) &&
         mount_at(real.path(), view.shown, MS_BIND | MS_REC);
}

bool enter_view(const FolderView& view) { return enter_own_mounts() && mount_view(view); }

}  // namespace plumbline::inputs
