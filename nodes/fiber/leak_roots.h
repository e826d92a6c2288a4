#pragma once

#include <cstddef>

// Null unless the program has the leak sanitizer, even if this library was built without it.
extern "C" {
// NOLINTBEGIN(bugprone-reserved-identifier)
[[gnu::weak, gnu::visibility("default")]] void __lsan_register_root_region(const void*,
                                                                           std::size_t);
[[gnu::weak, gnu::visibility("default")]] void __lsan_unregister_root_region(const void*,
                                                                             std::size_t);
// NOLINTEND(bugprone-reserved-identifier)
}

namespace plumbline::fiber {

// The leak sanitizer searches only the stack that a thread is using. When a program ends while
// fibers exist, it would report the memory that other stacks point to.
inline void add_leak_root(const void* stack, std::size_t bytes) {
  if (__lsan_register_root_region != nullptr) __lsan_register_root_region(stack, bytes);
}

inline void remove_leak_root(const void* stack, std::size_t bytes) {
  if (__lsan_unregister_root_region != nullptr) __lsan_unregister_root_region(stack, bytes);
}

}  // namespace plumbline::fiber
