#pragma once

#include <filesystem>
#include <fstream>
#include <functional>
#include <string>

#include "nodes/base/result.h"

namespace plumbline::scenarios {

// A file of an output directory to which a campaign appends lines, and from which it resumes.
class LineFile {
 public:
  // Calls `read` for each whole line, and cuts off one that a killed program left half written.
  // Errors: kIo.
  Status open(const std::filesystem::path& path,
              const std::function<void(const std::string&)>& read);
  // `line` has no line end. Errors: kIo.
  Status append(const std::string& line);

 private:
  Status status() const;

  std::filesystem::path path_;
  std::ofstream file_;
};

}  // namespace plumbline::scenarios
