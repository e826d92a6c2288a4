#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "real/console/page_files.h"

namespace plumbline::console {

class Logbook;

enum class Mode { kOff, kReadOnly, kOn };

struct Options {
  Mode mode = Mode::kOff;
  std::span<const PageFile> files;
  // Under which browsers reach the page, besides loopback and the server's own address.
  std::vector<std::string> origins;
  // The process starts it. Without one, the page has no graphs, events and vitals.
  std::shared_ptr<Logbook> logbook = nullptr;
};

}  // namespace plumbline::console
