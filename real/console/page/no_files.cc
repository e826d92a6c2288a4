#include "real/console/page_files.h"

namespace plumbline::console {

std::span<const PageFile> page_files() { return {}; }

}  // namespace plumbline::console
