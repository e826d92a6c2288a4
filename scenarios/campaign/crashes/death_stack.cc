#include "scenarios/campaign/crashes/death_stack.h"

#include <algorithm>
#include <map>
#include <set>

#include "sim/stack/stack.h"

namespace plumbline::scenarios {
namespace {

using Frames = std::vector<sim::Frame>;

constexpr std::size_t kFunctionsMax = 3;
constexpr std::size_t kRepeatsOfRecursion = 4;

std::vector<std::uintptr_t> addresses_of(const BlackBox::Stack& stack) {
  const std::uintptr_t* const first = stack.addresses.data();
  return {first, first + std::min(stack.depth, stack.addresses.size())};
}

bool is_simulator(const sim::Frame& frame) {
  const auto is_in = [&](const char* path) { return frame.file.find(path) != std::string::npos; };
  return frame.function.starts_with("plumbline::sim::") || frame.file.starts_with("sim/") ||
         frame.function.starts_with("plumbline::fiber::") || is_in("nodes/fiber/") ||
         is_in("sim/tripwire/") || frame.function == "_exit" || frame.function == "_Exit";
}

// Without the simulator's frames, unless there are no others.
Frames own_frames(Frames frames) {
  std::erase_if(frames, [](const auto& one) { return one.is_library || one.function.empty(); });
  const auto first = std::ranges::find_if_not(frames, is_simulator);
  if (first == frames.end()) return frames;
  return {first, std::find_if(first, frames.end(), is_simulator)};
}

// Drops the inner frames that another sample lacks, unless none would be left.
void keep_common(Frames& frames, const Frames& other) {
  const auto same = [](const auto& a, const auto& b) { return a.function == b.function; };
  const auto end =
      std::mismatch(frames.rbegin(), frames.rend(), other.rbegin(), other.rend(), same);
  if (end.first != frames.rbegin()) frames.erase(frames.begin(), end.first.base());
}

// The frames that repeat, by name: it is a matter of chance which call meets the end of the stack.
Frames recursion_in(const Frames& frames) {
  std::map<std::string, Frames> calls;
  for (const sim::Frame& frame : frames) calls[frame.function].push_back(frame);
  Frames repeated;
  for (const auto& [name, all] : calls) {
    if (all.size() >= kRepeatsOfRecursion) repeated.push_back(all.back());
  }
  return repeated.empty() ? frames : repeated;
}

// Of the frames in libraries, only the one that the program called last is shown.
std::vector<std::string> lines_for_readers(const Frames& frames) {
  auto frame = std::ranges::find(frames, false, &sim::Frame::is_library);
  std::vector<std::string> texts;
  if (frame != frames.begin()) texts.push_back(std::prev(frame)->text());
  for (; frame != frames.end(); ++frame) {
    if (!frame->is_library) texts.push_back(frame->text());
    // The callers are the same in all runs.
    if (frame->function == "plumbline::sim::Simulation::step") break;
  }
  std::vector<std::string> lines;
  for (auto text = texts.begin(); text != texts.end();) {
    const auto next = std::find_if(text, texts.end(), [&](auto& one) { return one != *text; });
    lines.push_back(*text + (next - text > 1 ? " (repeated)" : ""));
    text = next;
  }
  return lines;
}

std::string unscoped_name(const sim::Frame& frame) {
  const std::string name = frame.function.substr(frame.function.rfind(':') + 1);
  return name == "operator()" ? "a lambda" : name;
}

bool is_allocator(const sim::Frame& frame) {
  return frame.is_library &&
         (frame.function.ends_with("malloc") || frame.function.ends_with("free"));
}

}  // namespace

DeathStack read_stack(const BlackBox& box) {
  if (box.samples == 0) return {};
  const Frames all = sim::frames_at(addresses_of(box.stacks.front()));
  DeathStack stack{.lines = lines_for_readers(all),
                   .is_in_allocator = std::ranges::any_of(all, is_allocator)};
  Frames own = own_frames(all);
  std::set<std::vector<std::uintptr_t>> others;
  for (std::size_t i = 1; i < std::min(box.samples, box.stacks.size()); ++i) {
    others.insert(addresses_of(box.stacks[i]));
  }
  for (const auto& other : others) keep_common(own, own_frames(sim::frames_at(other)));
  if (box.cause == BlackBox::Cause::kStackOverflow) own = recursion_in(own);
  if (own.empty()) return stack;
  own.resize(std::min(own.size(), kFunctionsMax));
  for (const sim::Frame& frame : own) stack.functions.push_back(unscoped_name(frame));
  const sim::Frame& top = own.front();
  stack.line = top.line;
  stack.culprit = top.function.ends_with("operator()") ? stack.functions.front() : top.function;
  if (top.line > 0) {
    stack.culprit +=
        " (" + top.file.substr(top.file.rfind('/') + 1) + ":" + std::to_string(top.line) + ")";
  }
  return stack;
}

}  // namespace plumbline::scenarios
