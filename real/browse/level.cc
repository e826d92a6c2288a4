#include "real/browse/level.h"

#include <utility>

namespace plumbline::browse {
namespace {

constexpr std::size_t kChildrenMax = 200;
constexpr std::size_t kChildBytesMax = 32 << 10;  // of all names but the last

Child child_with(const Bytes& key, const LevelQuery& query) {
  Bytes name = key.substr(query.prefix.size());
  const std::size_t end = query.separator.empty() ? Bytes::npos : name.find(query.separator);
  if (end != Bytes::npos) name.resize(end + query.separator.size());
  return {std::move(name), end != Bytes::npos};
}

// Passes a folder with one seek, and reads more keys at a time while it meets no folder.
std::vector<Child> children_from(const View& view, const LevelQuery& query, const Bytes& first) {
  std::vector<Child> children;
  KeyRange rest = keys_with(query.prefix);
  std::size_t bytes = 0;
  for (std::vector<Bytes> keys{first}; !keys.empty();) {
    for (const Bytes& key : keys) {
      children.push_back(child_with(key, query));
      bytes += children.back().name.size();
      if (children.size() == kChildrenMax || bytes > kChildBytesMax) return children;
      if (children.back().is_folder) break;
    }
    if (children.back().is_folder) {
      const KeyRange folder = keys_with(query.prefix + children.back().name);
      if (folder.end == rest.end) break;
      rest.key = folder.end;
      keys = view.names(rest, 0, 1);
    } else {
      rest.key = keys.back();
      keys = view.names(rest, 1, 2 * keys.size());
    }
  }
  return children;
}

}  // namespace

KeyRange keys_with(const Bytes& prefix) {
  Bytes end = prefix.substr(0, prefix.find_last_not_of('\xff') + 1);
  if (end.empty()) return {prefix, Bytes(1, '\0')};
  end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return {prefix, std::move(end)};
}

Level read_level(const View& view, const LevelQuery& query) {
  const KeyRange all = keys_with(query.prefix);
  const std::vector<Bytes> first = view.names(all, query.skip, 1);
  if (first.empty()) {
    const std::uint64_t total = query.counts ? view.count(all) : 0;
    return {.before = total, .total = total};
  }
  Level level{children_from(view, query, first.front())};
  if (!query.counts) return level;
  const Bytes begin = query.prefix + level.children.front().name;
  level.before = query.skip - (begin == first.front() ? 0 : view.count({begin, first.front()}));
  level.total = level.before;
  for (Child& child : level.children) {
    child.keys = child.is_folder ? view.count(keys_with(query.prefix + child.name)) : 1;
    level.total += child.keys;
  }
  // A store knows the number of all its keys. Otherwise only the keys after the page are counted.
  const Bytes last = query.prefix + level.children.back().name;
  if (query.prefix.empty()) {
    level.total = view.count(all);
  } else if (!level.children.back().is_folder) {
    level.total += view.count({last, all.end}) - 1;
  } else if (const Bytes end = keys_with(last).end; end != all.end) {
    level.total += view.count({end, all.end});
  }
  return level;
}

}  // namespace plumbline::browse
