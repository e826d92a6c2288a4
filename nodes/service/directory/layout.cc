#include "nodes/service/directory/layout.h"

#include <algorithm>

namespace plumbline::directory {
namespace {

constexpr Layout kLayouts[] = {
    {.store = "map", .is_kind_of_replica = true, .command = "replica"},
    {.store = "mvcc",
     .folders = {"mvcc"},
     .is_kind_of_replica = true,
     .command = "replica --store mvcc"},
    {.store = "controller", .folders = {"namespaces"}, .is_kind_of_replica = true},
    {.store = "partition", .folders = {"state", "backup"}},
    {.store = "ring", .log_folder_prefix = "copies-"},
};

}  // namespace

Layout layout_of(std::string_view store) {
  const Layout* const found = std::ranges::find(kLayouts, store, &Layout::store);
  return found == std::end(kLayouts) ? Layout() : *found;
}

const Layout* layout_with_folder(std::string_view name) {
  for (const Layout& layout : kLayouts) {
    const std::string_view prefix = layout.log_folder_prefix;
    if (std::ranges::count(layout.folders, name) != 0) return &layout;
    if (!prefix.empty() && name.starts_with(prefix)) return &layout;
  }
  return nullptr;
}

std::string command_for(const std::string& store) {
  const std::string_view command = layout_of(store).command;
  return "plumbd " + (command.empty() ? store : std::string(command));
}

}  // namespace plumbline::directory
