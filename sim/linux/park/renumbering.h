#pragma once

#include <sys/stat.h>

#include <map>
#include <optional>
#include <string>
#include <utility>

// What the supervisor's models need to know about forks of their world.
namespace plumbline::supervisor {

// Thrown if some state of a world has no copy. The run then goes on without a snapshot.
struct NoCopy {
  std::string reason;
};

inline void require_copy(bool has_copy, const char* reason) {
  if (!has_copy) throw NoCopy{reason};
}

using FileKey = std::pair<dev_t, ino_t>;

inline FileKey key_of(const struct stat& file) { return {file.st_dev, file.st_ino}; }

// The kernel's numbers in a fork, by those in the parked world.
struct Renumbering {
  // With `xino`, an overlay marks the files of its lower folder by higher bits.
  static constexpr ino_t kOwnInodeMax = ino_t{1} << 32;

  // A device of the machine keeps its number.
  dev_t device(dev_t old) const { return devices.contains(old) ? devices.at(old) : old; }
  // Nothing for a file that had gone when the world was parked.
  std::optional<FileKey> file(FileKey old) const {
    if (files.contains(old)) return files.at(old);
    if (devices.contains(old.first) && old.second < kOwnInodeMax) return std::nullopt;
    return FileKey(device(old.first), old.second);
  }
  void follow(struct stat& status) const {
    std::tie(status.st_dev, status.st_ino) = file(key_of(status)).value_or(FileKey());
  }
  std::optional<ino_t> socket(ino_t old) const {
    return sockets.contains(old) ? std::optional(sockets.at(old)) : std::nullopt;
  }

  std::map<dev_t, dev_t> devices;
  std::map<FileKey, FileKey> files;  // with the pipes and sockets
  std::map<ino_t, ino_t> pipes;
  std::map<ino_t, ino_t> sockets;
  std::map<pid_t, pid_t> processes;  // with the supervisor
};

// Gives each entry of a map or a set its new key, and drops those that have none. The entries keep
// their addresses.
template <class Table, class NewKey>
void change_keys(Table& table, const NewKey& new_key) {
  for (Table old = std::exchange(table, {}); !old.empty();) {
    auto entry = old.extract(old.begin());
    auto& key = [&]() -> auto& {
      if constexpr (requires { entry.key(); }) {
        return entry.key();
      } else {
        return entry.value();
      }
    }();
    const std::optional<typename Table::key_type> changed = new_key(key);
    if (!changed) continue;
    key = *changed;
    table.insert(std::move(entry));
  }
}

}  // namespace plumbline::supervisor
