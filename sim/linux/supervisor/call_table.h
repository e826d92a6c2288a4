#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>

#include "sim/linux/supervisor/tracee.h"

// What the supervisor does with each system call of x86-64. The seccomp filter, the dispatch, the
// refusals and the page docs/testing/system-calls.md all come from this table.
//
// A call has one row, with a Treatment for a Maelstrom node and one for a host. A call meets the
// parts of its treatment in this order:
//  1. The filter lets it pass to the kernel, without a stop, if lets_pass() holds.
//  2. Otherwise the thread stops, and dispatch_call() offers the call to each handler in turn.
//  3. If no handler takes it, the ending applies: the call passes, fails, or ends the run.
//
// Invariants, which call_table.cc checks while it compiles
//  1. The numbers of the rows increase, so a call has at most one row.
//  2. A treatment that leaves a call to its handlers names a handler.
//  3. A failure has an errno, and a call that never stops has no handler and no condition.
//  4. The models of a host see no call of a Maelstrom node.
namespace plumbline::supervisor {

inline constexpr Word kHugePageBytes = 2 << 20;

// How to read an argument.
enum class Argument : std::uint8_t {
  kAbsent,
  kInt,
  kLong,  // a size or an offset
  kHex,   // flags or an address
  kMode,
  kFd,
  kAt,  // the descriptor of a folder, or AT_FDCWD
  kText,
  kPath,
  // A run depends on what these three paths name; see inputs.h.
  kAsked,
  kOpened,  // its flags follow
  kExecuted,
  kOpenFlags,
  kCommand,  // of fcntl
  kFutexOperation,
  kSignal,
  kTime,   // a timespec
  kWords,  // of a command
  // The size or the count of the next five follows them. The call fills those with "Out".
  kIn,
  kOut,
  kInVector,
  kOutVector,
  kAddress,  // of a socket
  kInMessage,
  kOutMessage,
  kOutPair,  // two descriptors
};

// The models of a host (host.h) in the order of Note::Topic, and then the functions of calls.h.
enum class Handler : std::uint8_t {
  kProc,
  kNet,
  kDisk,
  kClocks,
  kFutexes,
  kIo,
  kIpc,
  kKernel,
  kMachine,
  kOptions,
  kPairs,
  kPaths,
  kPolls,
  kProcesses,
  kReadOnly,
  kSignals,
  kTimers,
  kUsers,
};

// Holds if (args[index] & mask) is one of `values`.
struct Condition {
  int index;
  Word mask;
  std::span<const Word> values;
  const char* text;                 // for the manual, after "pass"
  bool is_negated = false;          // only with one value and all bits
  const Condition* also = nullptr;  // must hold too; it has one value
};

// A call that meets `passes_if` goes to the kernel without a stop. Otherwise the handlers see it in
// their order, until one takes it. If none does, `ending` applies.
struct Treatment {
  enum Ending : std::uint8_t {
    kNeverStops,
    kHandled,  // a handler always takes the call
    kPasses,   // the kernel makes it, after the stop
    kFails,    // with `error`, and with `advice` in the log unless that is null
    kRefused,  // the program ends, with `advice` or a general one
  };
  Ending ending = kNeverStops;
  int error = 0;
  const char* advice = nullptr;
  std::array<Handler, 4> handler_array = {};
  std::size_t handler_count = 0;
  const Condition* passes_if = nullptr;

  constexpr std::span<const Handler> handlers() const {
    return {handler_array.data(), handler_count};
  }
  // Whether the filter spares the call its stop.
  bool lets_pass(const Call& call) const;
  constexpr Treatment otherwise(Treatment last) const {
    last.handler_array = handler_array;
    last.handler_count = handler_count;
    last.passes_if = passes_if;
    return last;
  }
  constexpr Treatment unless(const Condition& condition) const {
    Treatment changed = *this;
    changed.passes_if = &condition;
    return changed;
  }
};

struct CallRow {
  long number;
  const char* name;
  std::array<Argument, 6> arguments;
  Treatment on_node;  // a Maelstrom node
  Treatment on_host = on_node;

  constexpr const Treatment& treatment(bool is_on_host) const {
    return is_on_host ? on_host : on_node;
  }
  // Of the first argument that is a path, or -1.
  int path_index() const;
};

std::span<const CallRow> call_rows();
// A number without a row gets one without a name, which fails with ENOSYS.
const CallRow& row_of(long number);
std::string name_of_call(long number);

}  // namespace plumbline::supervisor
