#pragma once

#include <sys/stat.h>
#include <sys/types.h>

#include <array>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/park/renumbering.h"
#include "sim/linux/records/record_splitter.h"

namespace plumbline::supervisor {

using CommandId = std::uint64_t;  // a Maelstrom node has only the command 0

enum class FileKind {
  kStdin,
  kStdout,
  kStderr,
  kRandom,
  kNeverBlocks,
  kMayBlock,
  kSignals,
  kRecords
};
// Of each file that record_streams.h creates.
inline constexpr const char* kNameOfRecords = "plumbline-records";

struct OpenFile {
  FileKind kind = FileKind::kMayBlock;
  // These name a pipe or a socket in all threads, and also after dup and fork. Otherwise 0.
  ino_t pipe = 0;
  ino_t socket = 0;
  bool is_device = false;
  CommandId command = 0;  // of a standard stream
};

struct RecordStream {
  Descriptor file;  // the supervisor's own open
  records::RecordSplitter splitter = {};
};

// A command's stdin, stdout and stderr. All are pipes, so that the program can poll and duplicate
// them. But the supervisor takes output from the program's memory, so those two pipes never fill.
class StandardStreams {
 public:
  StandardStreams();
  StandardStreams(const StandardStreams&) = delete;
  ~StandardStreams();

  std::array<int, 3> ends_of_program() const { return {pipes_[0][0], pipes_[1][1], pipes_[2][1]}; }
  std::optional<FileKind> kind_of(const struct stat& file) const;
  std::span<const struct stat> files() const { return files_; }
  std::array<Descriptor, 2> copy_ends(int stream) const {
    return {Descriptor(::dup(pipes_[stream][0])), Descriptor(::dup(pipes_[stream][1]))};
  }
  void follow_fork(const Renumbering& numbers) {
    for (struct stat& file : files_) numbers.follow(file);
  }

  void add_input(std::string_view bytes) { input_ += bytes; }
  void end_input() { is_input_ending_ = true; }
  // Moves input into the pipe, as much as fits. Returns whether the pipe has changed.
  bool feed_input();
  // Reads from the pipe in place of the program, without blocking.
  std::string take_input(std::size_t size_max);
  bool has_input() const { return !input_.empty() || bytes_in_pipe() > 0; }
  // Passes on whole lines.
  void add_output(std::string_view bytes);
  const std::string& unfinished() const { return output_; }

 private:
  std::size_t bytes_in_pipe() const;

  int pipes_[3][2] = {};
  struct stat files_[3] = {};
  std::string input_;
  bool is_input_ending_ = false;
  std::string output_;
};

// What the descriptors of a program stand for.
class Streams {
 public:
  FileKind kind_of(pid_t thread, int descriptor) const { return look_up(thread, descriptor).kind; }
  // Remembers its answers until forget_files(), which must follow each close of a descriptor.
  OpenFile look_up(pid_t thread, int descriptor) const;
  // A copy of the descriptor, or -1, which is remembered in the same way.
  std::shared_ptr<Descriptor> copy_of(pid_t process, int descriptor);
  void forget_files();

  std::map<CommandId, StandardStreams> standard;
  std::list<RecordStream> records;
  records::RecordSplitter records_in_folder;

 private:
  mutable std::map<std::pair<pid_t, int>, OpenFile> known_;
  std::map<std::pair<pid_t, int>, std::shared_ptr<Descriptor>> copies_;
};

}  // namespace plumbline::supervisor
