#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/time.h"

namespace plumbline::scenarios {

// Shows what the preparation of a program does, once it has taken 5 s of real time. The runs that
// belong to it report through the static functions, which have no effect while no such object
// exists. Real time decides only what is printed.
class PreflightProgress {
 public:
  struct Output {
    std::function<Duration()> real_time;
    // Gets the simulated time, and a text such as "waits until db is ready".
    std::function<void(TrueTime, const std::string&)> print;
  };

  // For this process. Without a call, or with empty functions, nothing is shown.
  static void show_on(Output output);
  // Only calls `describe` if a line is due.
  static void note_state(TrueTime now, const std::function<std::string()>& describe);
  // It is printed at once, or as soon as the preparation has turned out to be slow.
  static void note_event(TrueTime now, std::string text);

  PreflightProgress();
  ~PreflightProgress();
  PreflightProgress(const PreflightProgress&) = delete;
  PreflightProgress& operator=(const PreflightProgress&) = delete;

 private:
  void print_events();

  PreflightProgress* const outer_;
  Duration slow_from_;
  Duration next_state_;
  std::vector<std::pair<TrueTime, std::string>> events_;  // that are not printed yet
};

}  // namespace plumbline::scenarios
