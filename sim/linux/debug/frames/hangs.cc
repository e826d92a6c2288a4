#include "sim/linux/debug/frames/hangs.h"

#include <algorithm>
#include <set>
#include <string_view>

namespace plumbline::frames {
namespace {

constexpr int kFramesOfThreadMax = 3;
constexpr std::string_view kLambda = "operator";

// The frames of an interpreter or a shell are the same for all code.
bool tells_apart(const Frame& frame) {
  const auto is_module = [&](const char* name) { return frame.place.starts_with(name); };
  const auto is_function = [&](const char* name) { return frame.function.starts_with(name); };
  using Names = std::initializer_list<const char*>;
  return !frame.is_of_runtime && frame.function.find("$$Lambda") == std::string::npos &&
         std::ranges::none_of(Names{"__gthread_", "testing."}, is_function) &&
         std::ranges::none_of(Names{"python3", "libpython", "libjvm", "libjli", "java+", "dash+",
                                    "bash+", "sh+", "busybox+"},
                              is_module);
}

std::string chain_of(const Stack& stack, bool needs_names) {
  std::string chain;
  for (int count = 0; const Frame& frame : stack.frames) {
    if (!tells_apart(frame) || (needs_names && frame.function.empty())) continue;
    // The code outside of all functions has the same name in each script.
    const bool is_of_script = frame.function == "<module>";
    chain += (chain.empty() ? "" : ",") +
             word_of(is_of_script ? Frame{frame.source.substr(0, frame.source.find(':'))} : frame);
    if (++count == kFramesOfThreadMax) break;
  }
  return chain;
}

// Takes the threads with the most blame. If their frames say nothing, it adds those with less.
std::string fingerprint_from(const Stacks& stacks, bool is_hang) {
  const auto blame_of = [&](const Stack& stack) {
    if (is_hang)
      return stack.blame == Blame::kNone ? stack.blame : std::max(stack.blame, Blame::kBlocked);
    if (stack.blame != Blame::kUnknown) return stack.blame;
    const bool may_be_blocked = std::ranges::any_of(stacks, [&](const Stack& thread) {
      return thread.node == stack.node && thread.blame >= Blame::kBlocked;
    });
    return may_be_blocked ? Blame::kBlocked : Blame::kWaits;
  };
  std::set<std::string> chains;
  for (const Blame blame : {Blame::kInCycle, Blame::kLockedOrBusy, Blame::kBlocked}) {
    // Idle threads of a pool are blocked too. Their offsets would change with each build.
    const bool needs_names = !is_hang && blame == Blame::kBlocked;
    for (const Stack& stack : stacks) {
      if (blame_of(stack) == blame) chains.insert(chain_of(stack, needs_names));
    }
    chains.erase("");
    if (chains.size() > chains.count(std::string(kLambda))) break;
  }
  std::string all;
  for (const std::string& chain : chains) all += (all.empty() ? "" : "+") + chain;
  return all;
}

}  // namespace

std::string fingerprint_of_hang(const Stacks& stacks) { return fingerprint_from(stacks, true); }

std::string fingerprint_of_stall(const Stacks& stacks) { return fingerprint_from(stacks, false); }

}  // namespace plumbline::frames
