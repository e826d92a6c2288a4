#pragma once

#include <span>
#include <string>
#include <vector>

#include "real/console/page_files.h"

namespace plumbline::console {

enum class Mode { kOff, kReadOnly, kOn };

struct Options {
  Mode mode = Mode::kOff;
  std::span<const PageFile> files;
  // Under which browsers reach the page, besides loopback and the server's own address.
  std::vector<std::string> origins;
};

}  // namespace plumbline::console
