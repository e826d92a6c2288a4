#pragma once

#include <chrono>
#include <string>

namespace plumbline::ctl {

// One line on standard error that a long command keeps up to date. It appears only on a terminal,
// and is erased at the end.
class Progress {
 public:
  // `prints_lines`: the command's own output may go to the terminal, and then is progress enough.
  explicit Progress(bool prints_lines = false);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void show(const std::string& text);
  // A line that stays, and that a pipe gets too.
  void keep(const std::string& text);

 private:
  const bool is_wanted_;
  bool is_shown_ = false;
  std::chrono::steady_clock::time_point next_;
};

}  // namespace plumbline::ctl
