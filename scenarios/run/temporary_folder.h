#pragma once

#include <stdlib.h>

#include <filesystem>
#include <string>

#include "nodes/base/result.h"

namespace plumbline::scenarios {

// A new folder, which is removed with its files.
class TemporaryFolder {
 public:
  TemporaryFolder() {
    std::error_code error;
    std::string path = std::filesystem::temp_directory_path(error) / "plumbline-XXXXXX";
    if (!error && ::mkdtemp(path.data()) != nullptr) path_ = path;
  }
  ~TemporaryFolder() {
    std::error_code ignored;
    if (path_) std::filesystem::remove_all(*path_, ignored);
  }
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  const Result<std::string>& path() const { return path_; }

 private:
  Result<std::string> path_ = Error{Errc::kIo, "cannot create a temporary folder; set TMPDIR"};
};

}  // namespace plumbline::scenarios
