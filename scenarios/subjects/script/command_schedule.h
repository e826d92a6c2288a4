#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace plumbline::harness {

// By the prefix of its file (docs/testing/test-commands.md).
enum class CommandKind { kFirst, kParallel, kSerial, kSingleton, kAnytime, kEventually, kFinally };

// Decides which command of a template may start. A command is an index into its kinds.
//
// Each choice ranks all commands by its random bits, and takes the best one that is allowed. So it
// seldom changes when a shrunk run leaves out other commands.
class CommandSchedule {
 public:
  // At most `width` commands run at once. `bits` decide what holds for the whole run.
  CommandSchedule(std::vector<CommandKind> kinds, std::size_t width, std::uint64_t bits);

  std::optional<std::size_t> first() const;
  // A driver or an `anytime_` command. REQUIRES: first() has ended, and the ending has not begun.
  std::optional<std::size_t> choose(std::uint64_t bits,
                                    const std::function<bool(std::size_t)>& is_available) const;

  struct Ending {
    enum class Step { kWait, kKillAll, kStart, kNothing };
    Step step = Step::kNothing;
    std::size_t command = 0;  // of kStart
    bool operator==(const Ending&) const = default;
  };
  // What to do after the faults. `is_overdue`: the running commands have had enough time.
  Ending ending(bool is_overdue) const;

  void note_start(std::size_t command);
  void note_end(std::size_t command, bool was_killed);

 private:
  std::optional<std::size_t> best(std::uint64_t bits,
                                  const std::function<bool(std::size_t)>& is_allowed) const;
  bool is_allowed(std::size_t command) const;
  bool has(CommandKind kind) const;
  std::size_t running(CommandKind kind) const;
  std::size_t running_drivers() const;

  std::vector<CommandKind> kinds_;
  std::size_t width_;
  std::uint64_t bits_;
  std::vector<std::size_t> copies_;  // that run, of each command
  // The kind of this driver decides which ones the run has.
  std::optional<std::size_t> model_driver_;
  bool has_driver_started_ = false;
  bool was_any_killed_ = false;
};

}  // namespace plumbline::harness
