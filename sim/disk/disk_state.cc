#include "sim/disk/disk_state.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/disk/journal.h"

namespace plumbline::sim {

std::string_view DiskState::parent_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

std::uint64_t DiskState::reserved() const {
  if (journal_ != nullptr) return journal_->used_bytes;
  std::uint64_t total = 0;
  for (const auto& file : files()) total += file->reserved();
  return total;
}

bool DiskState::is_directory(std::string_view path) const {
  if (path.empty()) return true;
  const auto found = names_.find(path);
  return found != names_.end() && found->second.is_directory();
}

Result<std::shared_ptr<Inode>> DiskState::find(std::string_view path) const {
  const auto found = names_.find(path);
  if (found == names_.end()) return Error{Errc::kNotFound, std::string(path)};
  if (found->second.is_directory())
    return Error{Errc::kInvalid, std::string(path) + " is a directory"};
  return found->second.file;
}

Status DiskState::may_add(std::string_view path) const {
  if (path.empty() || path.front() == '/' || path.back() == '/') {
    return Error{Errc::kInvalid, "'" + std::string(path) + "' is no name of a file"};
  }
  if (!is_directory(parent_of(path))) return Error{Errc::kNotFound, std::string(parent_of(path))};
  return {};
}

Journal& DiskState::use_journal(FileSystemRules rules) {
  if (journal_ == nullptr) journal_ = std::make_shared<Journal>(rules);
  // A disk may have been prepared under other rules.
  if (journal_->rules != rules) journal_->write_back(*this, /*is_everything=*/true);
  journal_->rules = rules;
  return *journal_;
}

std::shared_ptr<Inode> DiskState::make_inode(std::string_view path) {
  const std::uint64_t times = creations_[std::string(path)]++;
  return std::make_shared<Inode>(next_inode_++, combine(hash_name(path), times));
}

Result<std::shared_ptr<Inode>> DiskState::create(std::string_view path) {
  if (const Status allowed = may_add(path); !allowed) return allowed.error();
  if (names_.contains(path)) return Error{Errc::kExists, std::string(path)};
  auto file = make_inode(path);
  change({0, "", std::string(path), {file}});
  return file;
}

Status DiskState::make_directory(std::string_view path) {
  if (const Status allowed = may_add(path); !allowed) return allowed;
  if (names_.contains(path)) return Error{Errc::kExists, std::string(path)};
  change({0, "", std::string(path), {}});
  return {};
}

Status DiskState::remove(std::string_view path) {
  const auto found = names_.find(path);
  if (found == names_.end()) return Error{Errc::kNotFound, std::string(path)};
  if (found->second.is_directory() && !names_in(names_, path).empty()) {
    return Error{Errc::kInvalid, std::string(path) + " is not empty"};
  }
  change({0, std::string(path), "", {}});
  return {};
}

Status DiskState::rename(std::string_view from, std::string_view to) {
  const auto found = names_.find(from);
  if (found == names_.end()) return Error{Errc::kNotFound, std::string(from)};
  if (const Status allowed = may_add(to); !allowed) return allowed;
  if (is_directory(to)) return Error{Errc::kUnsupported, "replacing a directory"};
  if (found->second.is_directory()) {
    const std::string inside = std::string(from) + "/";
    const auto is_inside = [&](const NameChange& one) {
      return one.added.starts_with(inside) || one.removed.starts_with(inside);
    };
    // A directory that was durably removed cannot be synced, and its changes no longer matter.
    std::erase_if(pending_, [&](const NameChange& one) {
      const std::string_view parent = parent_of(one.added.empty() ? one.removed : one.added);
      return is_inside(one) && !names_.contains(parent) && !durable_names_.contains(parent);
    });
    if (names_.contains(to) || to.starts_with(inside) ||
        std::any_of(pending_.begin(), pending_.end(), is_inside)) {
      return Error{Errc::kUnsupported,
                   "renaming a directory that is not synced, or not to a new name outside of it"};
    }
  }
  if (from != to) change({0, std::string(from), std::string(to), found->second});
  return {};
}

Status DiskState::link(std::string_view from, std::string_view to) {
  const auto file = find(from);
  if (!file) return file.error();
  if (const Status allowed = may_add(to); !allowed) return allowed;
  if (names_.contains(to)) return Error{Errc::kExists, std::string(to)};
  change({0, "", std::string(to), {*file}});
  return {};
}

std::vector<std::string> names_in(const Names& names, std::string_view path) {
  const std::string prefix = path.empty() ? std::string() : std::string(path) + "/";
  std::vector<std::string> found;
  for (auto at = names.lower_bound(prefix); at != names.end() && at->first.starts_with(prefix);
       ++at) {
    const std::string_view rest = std::string_view(at->first).substr(prefix.size());
    if (rest.find('/') == std::string_view::npos) found.emplace_back(rest);
  }
  return found;
}

Result<std::vector<std::string>> DiskState::list(std::string_view path) const {
  if (!is_directory(path)) return Error{Errc::kNotFound, std::string(path)};
  return names_in(names_, path);
}

std::string DiskState::path_of(const Inode& file) const {
  for (const auto& [path, name] : names_) {
    if (name.file.get() == &file) return path;
  }
  return {};
}

void DiskState::change(NameChange change) {
  change.number = next_change_++;
  apply(names_, change);
  pending_.push_back(std::move(change));
}

static bool moves_directory(const NameChange& change) {
  return !change.removed.empty() && !change.added.empty() &&
         (change.meaning.is_directory() || (change.exchanged && change.exchanged->is_directory()));
}

// The path that a name inside a moved directory has after the move, or had before it.
static std::string moved(std::string path, const NameChange& move, bool is_undone = false) {
  const auto is_inside = [&](const std::string& directory) {
    return path.starts_with(directory) && path[directory.size()] == '/';
  };
  const std::string& from = is_undone ? move.added : move.removed;
  const std::string& to = is_undone ? move.removed : move.added;
  if (is_inside(from)) return path.replace(0, from.size(), to);
  return move.exchanged && is_inside(to) ? path.replace(0, to.size(), from) : path;
}

static void follow(NameChange& change, const NameChange& move, bool is_undone = false) {
  change.removed = moved(std::move(change.removed), move, is_undone);
  change.added = moved(std::move(change.added), move, is_undone);
}

void DiskState::apply(Names& names, const NameChange& change) {
  if (!change.removed.empty()) names.erase(change.removed);
  if (!change.added.empty()) names.insert_or_assign(change.added, change.meaning);
  if (change.exchanged) names.insert_or_assign(change.removed, *change.exchanged);
  if (!moves_directory(change)) return;
  Names inner;
  for (const std::string& inside : {change.removed + "/", change.added + "/"}) {
    for (auto at = names.lower_bound(inside); at != names.end() && at->first.starts_with(inside);
         at = names.erase(at)) {
      inner.emplace(moved(at->first, change), at->second);
    }
  }
  names.merge(inner);
}

std::vector<NameChange> DiskState::pending_with_present_paths() const {
  std::vector<NameChange> changes;
  for (const NameChange& change : pending_) {
    for (std::size_t i = 0; moves_directory(change) && i < changes.size(); ++i)
      follow(changes[i], change);
    changes.push_back(change);
  }
  return changes;
}

// Makes one change durable before the earlier ones. If it passes the move of a directory, or is
// such a move, the paths inside that directory follow.
void DiskState::apply_early(std::size_t index) {
  NameChange change = std::move(pending_[index]);
  pending_.erase(pending_.begin() + static_cast<std::ptrdiff_t>(index));
  while (index-- > 0) {
    NameChange& earlier = pending_[index];
    if (moves_directory(earlier)) follow(change, earlier, /*is_undone=*/true);
    if (moves_directory(change)) follow(earlier, change);
  }
  apply(durable_names_, change);
}

static bool lies_in(std::string_view path, std::string_view directory) {
  if (path.size() <= directory.size()) return false;
  if (!directory.empty() && path[directory.size()] != '/') return false;
  return path.starts_with(directory) && path.find('/', directory.size() + 1) == path.npos;
}

void DiskState::sync_directory(std::string_view path, std::uint64_t up_to) {
  // A rename between two directories is one change of both, so the sync of one takes earlier
  // changes of the other along: a later half must not become durable before an earlier one.
  std::set<std::string, std::less<>> directories{std::string(path)};
  const auto touches = [&](const NameChange& change) {
    return std::ranges::any_of(directories, [&](const std::string& directory) {
      return lies_in(change.removed, directory) || lies_in(change.added, directory);
    });
  };
  // Thousands may be pending in directories that nothing syncs, so they are copied only if need be.
  const bool has_moves = std::ranges::any_of(pending_, moves_directory);
  const auto renamed = has_moves ? pending_with_present_paths() : std::vector<NameChange>();
  const std::vector<NameChange>& changes = has_moves ? renamed : pending_;
  for (std::size_t known = 0; known != directories.size();) {
    known = directories.size();
    for (const NameChange& change : changes) {
      const bool is_rename = !change.removed.empty() && !change.added.empty();
      if (!is_rename || change.number > up_to || !touches(change)) continue;
      directories.emplace(parent_of(change.removed));
      directories.emplace(parent_of(change.added));
    }
  }
  std::vector<std::size_t> synced;  // each index counts only the earlier changes that stay pending
  for (std::size_t i = 0; i < changes.size(); ++i) {
    if (changes[i].number <= up_to && touches(changes[i])) synced.push_back(i - synced.size());
  }
  for (const std::size_t index : synced) apply_early(index);
}

void DiskState::sync_all_names() {
  lose_names(/*survives=*/[](const NameChange&) { return true; });
}

std::vector<std::shared_ptr<Inode>> DiskState::files() const {
  std::map<std::uint64_t, std::shared_ptr<Inode>> found;
  const auto add = [&](const Name& name) {
    if (!name.is_directory()) found.emplace(name.file->id(), name.file);
  };
  for (const auto& [path, name] : names_) add(name);
  for (const auto& [path, name] : durable_names_) add(name);
  for (const NameChange& change : pending_) {
    if (!change.added.empty()) add(change.meaning);
    if (change.exchanged) add(*change.exchanged);
  }
  std::vector<std::shared_ptr<Inode>> files;
  for (auto& [id, file] : found) files.push_back(std::move(file));
  return files;
}

void DiskState::lose_names(const std::function<bool(const NameChange&)>& survives) {
  for (const NameChange& change : pending_) {
    if (survives(change)) apply(durable_names_, change);
  }
  pending_.clear();
  // What lies in a directory whose own name is lost cannot be reached. Parents sort before their
  // children.
  for (auto at = durable_names_.begin(); at != durable_names_.end();) {
    const std::string_view parent = parent_of(at->first);
    const auto found = durable_names_.find(parent);
    const bool reachable =
        parent.empty() || (found != durable_names_.end() && found->second.is_directory());
    at = reachable ? std::next(at) : durable_names_.erase(at);
  }
  names_ = durable_names_;
}

void DiskState::evict_lost() {
  for (const auto& file : files()) file->evict_lost();
}

DiskState DiskState::copy() const {
  std::map<std::uint64_t, std::shared_ptr<Inode>> copies;
  // Each original with its copy, by the id of its file; 0 for directories.
  std::map<std::uint64_t, std::vector<std::pair<const Attributes*, std::shared_ptr<Attributes>>>>
      attributes;
  const auto copy_attributes = [&](const Name& name) {
    auto& known = attributes[name.is_directory() ? 0 : name.file->id()];
    for (const auto& [original, copied] : known) {
      if (original == name.attributes.get()) return copied;
    }
    return known.emplace_back(name.attributes.get(), std::make_shared<Attributes>(*name.attributes))
        .second;
  };
  const auto detach = [&](Name& name) {
    if (name.attributes) name.attributes = copy_attributes(name);
    if (name.is_directory()) return;
    std::shared_ptr<Inode>& file = copies[name.file->id()];
    if (file == nullptr) file = std::make_shared<Inode>(*name.file);
    name.file = file;
  };
  DiskState other = *this;
  for (auto& [path, name] : other.names_) detach(name);
  for (auto& [path, name] : other.durable_names_) detach(name);
  for (NameChange& change : other.pending_) {
    detach(change.meaning);
    if (change.exchanged) detach(*change.exchanged);
  }
  if (journal_ != nullptr) other.journal_ = journal_->copy(detach);
  other.evict_lost();
  return other;
}

Name DiskState::take_out(const std::string& path) {
  Name file = names_.at(path);
  change({0, path, "", {}});
  sync_all_names();
  return file;
}

void DiskState::put_back(const std::string& path, const Name& file) {
  if (may_add(path) && !names_.contains(path)) change({0, "", path, file});
  sync_all_names();
}

void DiskState::wipe(std::string_view prefix) {
  const auto goes = [prefix](const auto& name) { return name.first.starts_with(prefix); };
  std::erase_if(names_, goes);
  std::erase_if(durable_names_, goes);
  std::erase_if(pending_, [prefix](const NameChange& change) {
    const std::string& path = change.added.empty() ? change.removed : change.added;
    return path.starts_with(prefix);
  });
}

}  // namespace plumbline::sim
