#pragma once

#include <cstdint>
#include <vector>

#include "real/browse/store.h"

// One level of the tree that a separator makes of the keys.
namespace plumbline::browse {

// All keys that begin with `prefix`.
KeyRange keys_with(const Bytes& prefix);

struct LevelQuery {
  Bytes prefix;
  Bytes separator;         // empty: there are no folders
  std::uint64_t skip = 0;  // the page begins with the child that has the key after this many others
  bool counts = true;      // otherwise all numbers of the result are zero
};

struct Child {
  Bytes name;  // without the prefix; that of a folder ends with the separator
  bool is_folder = false;
  std::uint64_t keys = 0;
};

// Consecutive children. Numbers count keys, so no page needs a walk over all children.
struct Level {
  std::vector<Child> children;
  std::uint64_t before = 0;  // keys of the prefix before the first child
  std::uint64_t total = 0;   // keys of the prefix
};

Level read_level(const View& view, const LevelQuery& query);

}  // namespace plumbline::browse
