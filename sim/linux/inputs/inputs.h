#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace plumbline::inputs {

// All that the programs of a run have got from the machine, as a hash for each name:
//
//   /usr/bin/etcd     a path outside the checkout
//   ./node.py         a path in the checkout, from the folder in which the programs start
//   ./plugins/        the names in a folder that a program has opened
//   the variable BUG  anything else
using Inputs = std::map<std::string, std::uint64_t>;

// The hashes of paths without a content.
inline constexpr std::uint64_t kMissingInput = 0;
inline constexpr std::uint64_t kFolderInput = 1;  // also a device or a socket

// Of a secret, whose hash would let a reader of the file try passwords.
inline constexpr std::uint64_t kHiddenInput = 0;

// Followed by the name of a node. They count as its files.
inline constexpr const char* kImageInput = "the image of ";
inline constexpr const char* kServiceInput = "the service ";

inline bool is_path(const std::string& name) { return !name.starts_with("the "); }
inline bool is_listing(const std::string& name) { return is_path(name) && name.ends_with('/'); }
inline bool is_file(const std::string& name, std::uint64_t hash) {
  return is_path(name) && !is_listing(name) && hash > kFolderInput;
}

// Of what is at this path now. A process reads a file again only after it has changed.
std::uint64_t hash_input(const std::string& path);

// Gives the absolute paths in the checkout of `folder` their relative names.
Inputs named_from(const std::string& folder, const Inputs& inputs);

// The same for the same files, wherever they are. Other inputs do not count.
std::string fingerprint_of_files(const Inputs& inputs);

}  // namespace plumbline::inputs
