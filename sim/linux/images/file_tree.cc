#include "sim/linux/images/file_tree.h"

#include <sys/stat.h>

#include <cerrno>
#include <climits>
#include <deque>
#include <string_view>
#include <system_error>
#include <utility>

namespace plumbline::images {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kWhiteout = ".wh.";
constexpr std::string_view kOpaque = ".wh..wh..opq";
constexpr int kLinksMax = 40;  // as on Linux
constexpr FileFacts kPlainFolder{S_IFDIR | 0755};

// Absolute, and without a slash at its end.
fs::path checked_path(const std::string& given) {
  if (given.size() >= PATH_MAX) throw BadImage("the name " + given.substr(0, 80) + " is too long");
  fs::path path = "/";
  for (const fs::path& part : fs::path(given).relative_path()) {
    if (part == "..") throw BadImage("the entry " + given + " may lead out of the image");
    if (part != "." && !part.empty()) path /= part;
  }
  return path;
}

}  // namespace

FileTree::FileTree(fs::path scratch) : scratch_(std::move(scratch)) {
  names_[""] = {std::make_shared<File>(File{kPlainFolder}), 0};
}

std::string FileTree::apply_layer(const fs::path& file) {
  TarReader reader(file, /*has_digest=*/true, total_);
  names_.at("").layer = ++layer_;
  while (const auto entry = reader.next()) add(*entry, reader);
  return reader.finish_digest();
}

std::string FileTree::enter_folder(const fs::path& path) {
  std::deque<std::string> parts(path.begin(), path.end());
  std::string folder;
  for (int links = 0; !parts.empty();) {
    const std::string part = std::move(parts.front());
    parts.pop_front();
    if (part == "/") folder.clear();
    if (part == ".." && !folder.empty()) folder.erase(folder.rfind('/'));
    if (part == "/" || part == ".." || part == "." || part.empty()) continue;
    Name& name = names_[folder + "/" + part];
    if (name.file == nullptr) name.file = std::make_shared<File>(File{kPlainFolder});
    if (S_ISDIR(name.file->facts.mode)) {
      folder += "/" + part;
      name.layer = layer_;
    } else if (S_ISLNK(name.file->facts.mode) && ++links <= kLinksMax) {
      const fs::path target = name.file->content;
      parts.insert(parts.begin(), target.begin(), target.end());
    } else {
      throw BadImage("it has an entry in " + path.string() + ", which is no folder");
    }
  }
  return folder;
}

void FileTree::remove(const std::string& path, bool is_whiteout) {
  const auto erase = [&](auto at) {
    return is_whiteout && at->second.layer == layer_ ? std::next(at) : names_.erase(at);
  };
  if (const auto own = names_.find(path); own != names_.end()) erase(own);
  const std::string inside = path + "/";
  for (auto at = names_.lower_bound(inside); at != names_.end() && at->first.starts_with(inside);)
    at = erase(at);
}

std::shared_ptr<FileTree::File> FileTree::make_file(const TarEntry& entry, TarReader& reader) {
  if (entry.is_hard_link) {
    const fs::path target = checked_path(entry.target);
    const auto found =
        names_.find(enter_folder(target.parent_path()) + "/" + target.filename().string());
    if (found == names_.end() || S_ISDIR(found->second.file->facts.mode))
      throw BadImage(entry.path + " is a hard link to " + entry.target + ", which is no file");
    return found->second.file;
  }
  auto file = std::make_shared<File>(File{entry.facts, entry.target});
  if (S_ISLNK(entry.facts.mode)) {
    if (entry.target.empty() || entry.target.size() >= PATH_MAX)
      throw BadImage("the link " + entry.path + " has no valid target");
    file->facts.mode |= ACCESSPERMS;
  }
  if (S_ISREG(entry.facts.mode))
    reader.copy_to(file->content = scratch_ / std::to_string(++contents_));
  return file;
}

void FileTree::add(const TarEntry& entry, TarReader& reader) {
  const fs::path given = checked_path(entry.path);
  const std::string name = given.filename();
  const std::string folder = enter_folder(given.parent_path());
  if (name == kOpaque) return remove(folder, /*is_whiteout=*/true);
  if (name.starts_with(kWhiteout))
    return remove(folder + "/" + name.substr(kWhiteout.size()), /*is_whiteout=*/true);
  const std::string path = name.empty() ? "" : folder + "/" + name;
  std::shared_ptr<File> file = make_file(entry, reader);
  if (path.empty() && !S_ISDIR(file->facts.mode)) throw BadImage("its root is no folder");
  if (!S_ISDIR(file->facts.mode)) remove(path, /*is_whiteout=*/false);
  names_[path] = {std::move(file), layer_};
}

FileTable FileTree::write(const std::string& root) {
  FileTable table;
  for (const auto& [path, name] : names_) {
    File& file = *name.file;
    const std::string real = root + path;
    const mode_t mode = file.facts.mode;
    if (S_ISDIR(mode)) {
      fs::create_directory(real);
    } else if (S_ISLNK(mode)) {
      fs::create_symlink(file.content, real);
    } else if (S_ISREG(mode)) {
      if (file.facts.number == 0) {
        fs::rename(file.content, real);
      } else {
        fs::create_hard_link(file.content, real);
      }
      file.content = real;
    } else if (!S_ISFIFO(mode)) {
      continue;
    } else if (::mkfifo(real.c_str(), 0644) != 0) {
      throw std::system_error(errno, std::generic_category(), real);
    }
    if (!S_ISLNK(mode))
      fs::permissions(real, fs::perms(S_ISDIR(mode) || (mode & 0111) != 0 ? 0755 : 0644));
    if (file.facts.number == 0) file.facts.number = table.size() + 1;
    table.emplace(path, file.facts);
  }
  return table;
}

}  // namespace plumbline::images
