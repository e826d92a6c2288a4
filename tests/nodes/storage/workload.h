#pragma once

#include <map>
#include <string>

#include "nodes/base/hash.h"
#include "nodes/fiber/fiber.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::storage {

using Content = std::map<Bytes, Bytes>;

// A workload of numbered commits. Each stores its number with what it changes, as a state machine
// does, so that the content of an engine says where it ends.
namespace workload {

inline constexpr const char* kNumberKey = "number";

inline std::uint64_t number_of(const Content& content) {
  const auto found = content.find(kNumberKey);
  return found == content.end() ? 0 : std::stoull(found->second);
}

// Calls put(key, value) and erase(key) for the changes of commit `number`.
template <class Put, class Erase>
void change(std::uint64_t number, const Put& put, const Erase& erase) {
  for (std::uint64_t i = 0; i < 4; ++i) {
    const std::uint64_t bits = combine(number, i);
    const Bytes key = "key" + std::to_string(bits % 61);
    if (bits / 61 % 4 == 0) {
      erase(key);
    } else {
      put(key,
          std::to_string(number) + Bytes(bits / 256 % 300, static_cast<char>('a' + bits % 26)));
    }
  }
  put(kNumberKey, std::to_string(number));
}

// What an engine holds after commits 1 to `number`.
inline Content content_after(std::uint64_t number) {
  Content content;
  for (std::uint64_t i = 1; i <= number; ++i) {
    change(
        i, [&](const Bytes& key, const Bytes& value) { content[key] = value; },
        [&](const Bytes& key) { content.erase(key); });
  }
  return content;
}

inline Status commit(Engine& engine, std::uint64_t number, Yield& yield = Yield::never()) {
  change(
      number, [&](const Bytes& key, const Bytes& value) { engine.put(key, value); },
      [&](const Bytes& key) { engine.erase(key); });
  return engine.commit(yield);
}

// All keys in their order. Use it only while the reader's status() is ok.
inline Content read_all(const Reader& reader) {
  Content content;
  const auto at = reader.cursor();
  for (at->seek(""); at->valid(); at->next()) content.emplace(at->key(), at->value());
  return content;
}

}  // namespace workload
}  // namespace plumbline::storage
