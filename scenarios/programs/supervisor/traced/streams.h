#pragma once

#include <sys/stat.h>
#include <sys/types.h>

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace plumbline::programs::supervisor {

enum class FileKind { kStdin, kStdout, kStderr, kRandom, kNeverBlocks, kMayBlock, kSignals };

struct OpenFile {
  FileKind kind = FileKind::kMayBlock;
  // These name a pipe or a socket in all threads, and also after dup and fork. Otherwise 0.
  ino_t pipe = 0;
  ino_t socket = 0;
};

// The program's stdin, stdout and stderr. All are pipes, so that the program can poll and duplicate
// them. But the supervisor takes output from the program's memory, so those two pipes never fill.
class Streams {
 public:
  Streams();

  std::array<int, 3> ends_of_program() const { return {pipes_[0][0], pipes_[1][1], pipes_[2][1]}; }
  FileKind kind_of(pid_t thread, int descriptor) const { return look_up(thread, descriptor).kind; }
  // Remembers its answers until forget_files(), which must follow each close of a descriptor.
  OpenFile look_up(pid_t thread, int descriptor) const;
  void forget_files() { known_.clear(); }

  void add_input(std::string_view bytes) { input_ += bytes; }
  // Moves input into the pipe, as much as fits. Returns whether there was any.
  bool feed_input();
  // Reads from the pipe in place of the program, without blocking.
  std::string take_input(std::size_t size_max);
  // Passes on whole lines.
  void add_output(std::string_view bytes);
  const std::string& unfinished() const { return output_; }

 private:
  FileKind classify(const std::string& path, const struct stat& file) const;

  mutable std::map<std::pair<pid_t, int>, OpenFile> known_;
  int pipes_[3][2] = {};
  struct stat files_[3] = {};
  std::string input_;
  std::string output_;
};

}  // namespace plumbline::programs::supervisor
