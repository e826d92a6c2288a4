#pragma once

#include <string>
#include <vector>

#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {

// Holds the threads of a host before the first call whose result may differ between two runs of the
// same command. Up to there, a runtime only loads the machine's files, so that start can be shared.
//
// Such a *use* reads stdin, waits for files, makes an IP socket, changes a file, or looks into one
// of the given folders. Other threads run on meanwhile.
//
// Invariant: a held thread has not begun its call, and makes it anew after release().
class FirstUse {
 public:
  explicit FirstUse(std::vector<std::string> folders) : folders_(std::move(folders)) {}

  // For a thread that the filter has stopped. Returns whether it now waits.
  bool hold(Program& program, Thread& thread, const Call& call);
  // True once: when a thread is held, and no other one is within a call that has ended.
  bool take_calm(const Program& program);
  static void release(Program& program);

 private:
  bool is_use(const Program& program, const Thread& thread, const Call& call) const;
  bool is_in_folders(const Thread& thread, const std::string& path, bool only_asks) const;

  std::vector<std::string> folders_;
  bool holds_thread_ = false;
  bool has_reported_ = false;
};

}  // namespace plumbline::supervisor
