#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/inputs/folder_view.h"
#include "sim/linux/protocol/core_notes.h"
#include "sim/linux/protocol/host_layout.h"
#include "sim/linux/protocol/keeper_calls.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/protocol/note_encoding.h"
#include "sim/linux/protocol/preemption/preemption.h"
#include "sim/linux/protocol/role.h"

// The notes of Note::Topic::kProcesses: they frame each step, and control the commands of a host.
//
// The simulator sends a list of notes, and waits for the list that answers it:
//
//     request                            when                        the answer ends with
//     Open                               once, first                 Done
//     BeginStep Start notes...           a host starts               Done
//     BeginStep notes...                 input or a deadline is due  Done
//     RunOn BeginStep notes...           the same, in a quiet span   Done
//     BeginStep WriteCores               between two steps           Done
//     BeginStep TakeStacks               at the end of the run       AllStacks
//     BeginStep ShutDown                 the host is killed          Done
//     AskRoot                            between two steps           Root
//     Park                               between two steps           Parked or Refusal
//     Close                              once, last                  CpuTimes
//
// An answer may end with Stopped instead, which ends the run. A supervisor begins as the fork of a
// keeper (keeper_calls.h), and first sends Ready. That of a parked world needs no Open.
//
// Invariants
//  1. Both sides take turns. So no program runs while the simulator does.
//  2. The steps of a host go from Start to ShutDown, and those two alternate.
//  3. The notes that frame a step stand only in the places above.
namespace plumbline::supervisor::process_note {

struct Open {
  std::int64_t servers;
  inputs::FolderView view;
  std::vector<std::string> host_folders;
  CoreOrder cores = {};
  std::vector<HostLayout> layouts = {};  // one for each server
};
struct BeginStep {
  std::int64_t node;
  std::int64_t monotonic_ns;
  std::int64_t wall_ns;
  bool is_straced = false;  // the same in all steps of a host
};
// Precedes BeginStep. While the host's answers hold nothing but Done, the supervisor also makes its
// next steps before `end_ns`. Each such Done is followed by the BeginStep that it has assumed.
struct RunOn {
  std::int64_t end_ns;
  // Of the monotonic clock, which skips nanoseconds if it is fast; see sim::QuietSpan.
  std::int64_t anchor_ns;
  std::int64_t drift_ppm;
};
// From a step to the next one that a deadline causes.
inline constexpr std::int64_t kStepGapMinNs = 1'000;
struct Start {
  std::uint64_t seed;
  std::uint64_t boot;  // differs from that of the last start if the host has lost power since
  bool stops_at_bursts = false;           // see hosts::Options
  std::optional<HostLayout> layout = {};  // if it has changed since the last start
};
struct ShutDown {};
// Follows BeginStep alone. No thread runs, and the clocks are ignored.
struct WriteCores {};
// Alone in its step, which only ShutDown may follow. The answer is AllStacks.
struct TakeStacks {};
// The host was paused, as if by SIGSTOP and SIGCONT to all its processes.
struct Resumed {};
// The scheduler's further draws follow this seed.
struct Reseed {
  std::uint64_t seed;
};

// The host's threads wait before their first use of these folders or of the world; see first_use.h.
struct HoldAtFirstUse {
  std::vector<std::string> folders;
};
struct Release {};

struct AskRoot {
  std::int64_t node;
};

struct Park {
  bool is_of_command;  // of the only one, in place of the world
};

struct Close {};

struct Launch {
  std::uint64_t command;
  std::uint64_t salt;  // decides the ids of its processes
  std::vector<std::string> words;
  std::vector<std::string> environment;
  std::string folder;
  bool logs_stdout;
  std::string user = {};
  Role role = Role::kServer;
  bool is_under_test = false;  // a server or a test program, whose functions are watched
  KeeperAddress parked = {};   // if there is one, the command begins as a copy of that one
};
struct Input {
  std::uint64_t command;
  std::string bytes;
};
struct CloseInput {
  std::uint64_t command;
};
struct Signal {
  std::uint64_t command;
  int number;
};
// Kills the processes of the command.
struct Drop {
  std::uint64_t command;
};

using ToSupervisor =
    Vocabulary<Note::Topic::kProcesses, Open, BeginStep, Start, ShutDown, WriteCores, TakeStacks,
               Resumed, Launch, Input, CloseInput, Signal, Drop, sim::PreemptionOrder, Reseed,
               HoldAtFirstUse, Release, AskRoot, Park, Close, RunOn>;

// Where the simulator finds the host's files.
struct Root {
  std::string path;
};
// A thread waits before its first use.
struct Held {};

// Since the supervisor's start.
struct CpuTimes {
  std::array<std::int64_t, 3> of_roles_ns = {};
  std::int64_t of_supervisor_ns = 0;
};

struct Ready {
  pid_t supervisor;
};

// The supervisor is now a keeper. Without one, it has met this obstacle too late, and has ended.
struct Parked {
  KeeperAddress keeper = {};
  CpuTimes times = {};
  std::string obstacle = {};
};

// Some state has no copy. The supervisor goes on.
struct Refusal {
  std::string obstacle;
};

struct Output {
  std::uint64_t command;
  std::string bytes;
};
struct Log {
  std::uint64_t command;
  std::string bytes;
};
// The supervisor has refused a call of the command, or has noticed something else about it.
struct Remark {
  std::uint64_t command;
  std::string text;
};
// A line that a program has written to the path for records, without its end.
struct Record {
  std::string line;
};
struct InputRead {
  std::uint64_t command;
  std::int64_t size;
};
struct Ended {
  std::uint64_t command;
  int status;                 // as waitpid gives it
  frames::Stacks crash = {};  // at most one
  // If the host was killed for ContainerLayout::memory_bytes: how much it had.
  std::int64_t bytes_at_kill = 0;
};
// A signal such as SIGSEGV has ended another process of the command than its first one.
struct ChildCrashed {
  std::uint64_t command;
  int status;
  frames::Stacks crash;  // at most one
};
struct AllStacks {
  frames::Stacks stacks;
};
// A program has used this path; see sim/linux/supervisor/inputs.h.
struct MachineFile {
  std::string path;
};
// The lines of sim/linux/debug/strace.h.
struct SystemCalls {
  std::string lines;
};
struct Done {
  std::uint64_t hash_of_calls = 0;
  std::optional<std::int64_t> next_deadline_ns = {};
  bool has_read_clock = false;  // in this step
  bool has_read_wall_clock = false;
  bool is_at_burst = false;
};

using ToSimulator =
    Vocabulary<Note::Topic::kProcesses, Root, Output, Log, Remark, InputRead, Ended, MachineFile,
               SystemCalls, CoreFile, AllStacks, Done, Stopped, Record, sim::Preemption,
               ChildCrashed, Held, CpuTimes, Ready, Parked, Refusal>;

}  // namespace plumbline::supervisor::process_note
