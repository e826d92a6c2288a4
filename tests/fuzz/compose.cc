// Any text is refused with a printable message, or gives services that can all start.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "scenarios/subjects/compose/project.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace compose = plumbline::compose;
  const auto entries = compose::parse_project({reinterpret_cast<const char*>(data), size});
  if (!entries) {
    for (const unsigned char c : entries.error().detail) {
      if (c < ' ' && c != '\n') std::abort();
    }
    return 0;
  }
  for (const compose::Entry& entry : *entries) {
    if (entry.service.image.empty() || entry.layout.names.empty()) std::abort();
    for (const auto& need : entry.service.container->needs) {
      if (!need.node || need.node.value > entries->size()) std::abort();
    }
    for (const auto& mount : entry.layout.mounts) {
      if (!mount.target.starts_with('/')) std::abort();
    }
  }
  return 0;
}
