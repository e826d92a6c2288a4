#include "scenarios/subjects/command/reproducer/needs.h"

#include <map>
#include <string_view>
#include <system_error>

#include "nodes/base/for_terminal.h"
#include "reports/json_fields.h"
#include "reports/text.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::reproducer {
namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t kTextBytesMax = 64 << 10;

// The package of each file, by its path below the folder in which the packages are installed.
using Owners = std::map<std::string, std::string, std::less<>>;

std::string name_and_version(const reports::Json& record) {
  return reports::text_in(record, "name") + " " + reports::text_in(record, "version");
}

// With a merged /usr, a package may list either path.
std::string_view without_usr(std::string_view path) {
  return path.starts_with("/usr/") ? path.substr(std::string_view("/usr").size()) : path;
}

void add_owners_of_dpkg(const fs::path& records, Owners& owners) {
  const std::string status = inputs::bytes_of_file(records / "status");
  std::string name, architecture;
  for (const std::string_view line : reports::lines_of(status)) {
    const std::string value(line.substr(line.find(' ') + 1));
    if (line.starts_with("Package: ")) name = value;
    if (line.starts_with("Architecture: ")) architecture = value;
    if (!line.starts_with("Version: ")) continue;
    const std::string list =
        inputs::bytes_of_file(records / "info" / (name + ".list")) +
        inputs::bytes_of_file(records / "info" / (name + ":" + architecture + ".list"));
    for (const std::string_view path : reports::lines_of(list))
      owners.emplace(without_usr(path), name + " " + value);
  }
}

void add_owners_of_conda(const fs::path& records, Owners& owners) {
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(records, error)) {
    const reports::Json record = reports::parsed(inputs::bytes_of_file(entry.path()));
    for (const std::string& path : reports::texts_in(reports::member(record, "files")))
      owners.emplace(without_usr("/" + path), name_and_version(record));
  }
}

class Packages {
 public:
  // "git 2.56.0", or "" if no package has this file.
  std::string find_owner(const fs::path& file) {
    for (fs::path root = file; root.has_relative_path();) {
      root = root.parent_path();
      if (root.native().contains("/node_modules/")) {
        const auto record = reports::parsed(inputs::bytes_of_file(root / "package.json"));
        if (!reports::text_in(record, "version").empty()) return name_and_version(record);
      }
      const auto [owners, is_new] = by_root_.try_emplace(root);
      if (is_new) {
        add_owners_of_dpkg(root / "var/lib/dpkg", owners->second);
        add_owners_of_conda(root / "conda-meta", owners->second);
      }
      const fs::path below = "/" / file.lexically_relative(root);
      const auto found = owners->second.find(without_usr(below.native()));
      if (found != owners->second.end()) return found->second;
    }
    return "";
  }

 private:
  std::map<fs::path, Owners> by_root_;
};

// A hidden file, such as .env, is more likely to have a secret than to be a script.
bool may_embed(const std::string& name, const fs::path& file) {
  std::error_code error;
  if (!name.starts_with("./") || name.contains("/.") || fs::file_size(file, error) > kTextBytesMax)
    return false;
  const std::string text = inputs::bytes_of_file(file);
  return for_terminal(text) == text && inputs::masked(text) == text;
}

}  // namespace

Needs find_needs(const inputs::Inputs& inputs, const fs::path& folder,
                 const std::string& commands) {
  Needs needs;
  Packages packages;
  std::set<fs::path> named;
  for (const std::string& word : inputs::words_in(commands, "_-+./"))
    named.insert(fs::path(word).filename());
  for (const auto& [name, hash] : inputs) {
    if (!inputs::is_file(name, hash) || name.contains("/__pycache__/")) continue;
    std::error_code error;
    const fs::path file = fs::canonical(folder / name, error);
    if (error) continue;
    if (const std::string package = packages.find_owner(file); !package.empty()) {
      needs.packages.insert(package);
    } else if (may_embed(name, file)) {
      const fs::perms mode = fs::status(file, error).permissions();
      needs.files.push_back({name.substr(2), inputs::bytes_of_file(file),
                             (mode & fs::perms::owner_exec) != fs::perms::none});
    } else if (name.starts_with("./") || named.contains(fs::path(name).filename())) {
      needs.others.push_back(name);
    }
  }
  return needs;
}

}  // namespace plumbline::reproducer
