#pragma once

#include <string>
#include <utility>

#include "nodes/base/result.h"
#include "nodes/world/disk.h"

namespace plumbline::storage {

// A short text at the end of the name of an empty file. It changes in one step, also on a full
// disk, and a lost write to a file does not affect it. Its functions block the thread for the disk.
class NameNote {
 public:
  NameNote(Disk& disk, std::string prefix) : disk_(disk), prefix_(std::move(prefix)) {}

  Status read();
  // Empty if there is no such file.
  const std::string& text() const { return text_; }
  // Durably. An empty text removes the file. Errors: kNoSpace if the file cannot be created.
  Status write(std::string text);

 private:
  Disk& disk_;
  const std::string prefix_;  // of the path
  std::string text_;
  bool is_durable_ = false;  // a killed process may have left a name that is not
};

}  // namespace plumbline::storage
