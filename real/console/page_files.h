#pragma once

#include <span>
#include <string_view>

namespace plumbline::console {

struct PageFile {
  // Empty for the page itself. The other files are compressed with gzip, and their names contain a
  // hash of their content.
  const char* name;
  const char* content_type;
  std::string_view bytes;
};

// Defined by the library `real_console_page`. Empty in a build without the console.
std::span<const PageFile> page_files();

}  // namespace plumbline::console
