#pragma once

#include <array>
#include <string>
#include <string_view>

namespace plumbline::directory {

// How the data directory of a kind of store looks. Each node must recognise the directories of the
// other kinds, also in a program that contains only its own, such as one with an embedded ring.
struct Layout {
  std::string_view store;
  // Folders that only this kind has. They show the kind after both identity files were lost.
  std::array<std::string_view, 2> folders = {};
  // The same for folders whose names begin with this. The log of such a kind is inside them.
  std::string_view log_folder_prefix = {};
  bool is_kind_of_replica = false;  // `plumbd replica --store` offers it
  std::string_view command = {};    // of plumbd, unless it is the name of the kind
};

// The kinds without a folder of their own, for people.
inline constexpr const char* kKindsWithoutFolder = "map or discovery";

// A kind without a row has the defaults.
Layout layout_of(std::string_view store);
// Null if stores of several kinds have such a folder.
const Layout* layout_with_folder(std::string_view name);

// The command that runs this kind of store, such as "plumbd ring".
std::string command_for(const std::string& store);

}  // namespace plumbline::directory
