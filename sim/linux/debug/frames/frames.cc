#include "sim/linux/debug/frames/frames.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <iterator>
#include <utility>

namespace plumbline::frames {
namespace {

constexpr std::size_t kBriefStacksMax = 4;
constexpr std::size_t kBriefFramesMax = 5;
constexpr std::size_t kChainFramesMax = 8;
constexpr int kFingerprintFrames = 3;
constexpr std::size_t kFingerprintBytesMax = 300;

// Those of the C library matter only in a static executable, which has no module of that name.
constexpr std::string_view kLibraryPrefixes[] = {
    "std::",     "__gnu_cxx::", "__gnu_debug::", "__cxa_",    "__cxxabiv1::",
    "__libc_",   "__GI_",       "__pthread_",    "__assert_", "core::",
    "alloc::",   "rust_",       "__rust",        "runtime.",  "runtime/",
    "internal/", "syscall.",    "os.",           "os/",       "sync.",
    "sync/",     "time.",       "bufio.",        "io.",       "io/",
    "fmt.",      "log.",        "net.",          "net/",      "reflect.",
    "context.",  "java.",       "jdk.",          "sun.",      "golang.org/x/sys/"};
constexpr std::string_view kLibraryNames[] = {"raise", "gsignal", "abort",       "pthread_kill",
                                              "panic", "_start",  "start_thread"};

// Many failures pass through such a function, so it tells none of them apart.
bool reports_failures(std::string name) {
  std::ranges::transform(name, name.begin(), [](unsigned char c) { return std::tolower(c); });
  return std::ranges::any_of(
      std::initializer_list<const char*>{"panic", "assert", "abort", "fatal"},
      [&](const char* word) { return name.find(word) != std::string::npos; });
}

struct Group {
  const Stack* first;
  std::size_t count = 1;

  std::string heading() const {
    return (first->node.empty() ? "" : first->node + ", ") + first->thread +
           (count > 1 ? " and " + std::to_string(count - 1) + " more" : "") +
           (first->state.empty() ? "" : ": " + first->state) + "\n";
  }
};

std::vector<Group> groups_of(const Stacks& stacks) {
  std::vector<Group> groups;
  for (const Stack& stack : stacks) {
    const auto equal = std::ranges::find_if(groups, [&](const Group& group) {
      return group.first->node == stack.node && group.first->state == stack.state &&
             group.first->frames == stack.frames;
    });
    if (equal == groups.end()) {
      groups.push_back({&stack});
    } else {
      ++equal->count;
    }
  }
  return groups;
}

// The lower, the more it tells.
int rank_of(const Group& group) {
  const Stack& stack = *group.first;
  if (!stack.cause.empty()) return 0;
  // Much of Python's library is the same kind of code as the program, and has its own threads.
  if (std::ranges::all_of(stack.frames, &Frame::is_of_runtime) &&
      !stack.thread.starts_with("Python"))
    return 3;
  return stack.is_suspect ? 1 : 2;
}

}  // namespace

std::string Frame::text() const {
  const std::string& where = source.empty() ? place : source;
  if (function.empty()) return where;
  return where.empty() ? function : function + " (" + where + ")";
}

bool is_library_function(std::string_view name) {
  return std::ranges::count(kLibraryNames, name) > 0 ||
         std::ranges::any_of(kLibraryPrefixes, [&](auto one) { return name.starts_with(one); });
}

std::vector<Frame> own_frames(const std::vector<Frame>& frames) {
  std::vector<Frame> own;
  std::ranges::remove_copy_if(frames, std::back_inserter(own), &Frame::is_of_runtime);
  return own.empty() ? frames : own;
}

std::string chain_text(const std::vector<Frame>& frames) {
  const std::vector<Frame> own = own_frames(frames);
  const std::string first = own.empty() ? "" : own.front().place;
  if (first.starts_with("python3") || first.starts_with("libpython"))
    return "the interpreter of Python";  // whose frames are the same for all code
  std::string text;
  for (std::size_t count = 0; const Frame& frame : own) {
    if (++count > kChainFramesMax) return text + " < ...";
    text += (text.empty() ? "" : " < ") + frame.text();
  }
  return text;
}

std::string full_text(const Stacks& stacks) {
  std::string text;
  for (const Group& group : groups_of(stacks)) {
    text += group.heading();
    for (const Frame& frame : group.first->frames) {
      const bool has_both = !frame.source.empty() && !frame.place.empty();
      text += "  " + frame.text() + (has_both ? " at " + frame.place : "") + "\n";
    }
  }
  return text;
}

std::string brief_text(const Stacks& stacks) {
  std::vector<Group> groups = groups_of(stacks);
  if (groups.empty()) return "";
  std::ranges::stable_sort(groups, {}, rank_of);
  const int best = rank_of(groups.front());
  std::erase_if(groups, [&](const Group& group) { return rank_of(group) > best; });
  groups.resize(std::min(groups.size(), kBriefStacksMax));
  std::string text;
  std::size_t shown = 0;
  for (const Group& group : groups) {
    text += group.heading();
    shown += group.count;
    const std::vector<Frame> own = own_frames(group.first->frames);
    for (std::size_t i = 0; i < std::min(own.size(), kBriefFramesMax); ++i)
      text += "  " + own[i].text() + "\n";
  }
  if (shown == stacks.size()) return text;
  return text + "(" + std::to_string(shown) + " of " + std::to_string(stacks.size()) + " stacks)\n";
}

std::string word_of(const Frame& frame) {
  if (frame.function.empty()) return frame.place;
  std::string word = frame.function.substr(frame.function.rfind('/') + 1);
  std::erase_if(word, [](unsigned char c) {
    return std::isalnum(c) == 0 &&
           std::string_view("_.:").find(static_cast<char>(c)) == std::string::npos;
  });
  return word;
}

std::string fingerprint_of(const Stack& stack) {
  std::string words;
  int count = 0;
  for (const Frame& frame : own_frames(stack.frames)) {
    if (count == kFingerprintFrames || words.size() > kFingerprintBytesMax) break;
    words += (words.empty() ? " in " : ",") + word_of(frame).substr(0, kFingerprintBytesMax);
    count += reports_failures(frame.function) ? 0 : 1;
  }
  return word_of({stack.cause}).substr(0, kFingerprintBytesMax) + words;
}

}  // namespace plumbline::frames
