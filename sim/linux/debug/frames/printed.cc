#include "sim/linux/debug/frames/printed.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace plumbline::frames {
namespace {

constexpr std::size_t kPrintedFramesMax = 100;
constexpr std::size_t kPrintedStacksMax = 10'000;
constexpr std::size_t kPrintedTextMax = 300;
constexpr std::size_t kFinalBytesMax = 4 << 20;
// After the stack. Hooks of a shutdown may still log.
constexpr std::size_t kLinesAfterUncaughtMax = 200;
constexpr std::size_t kLinesAfterLoggedMax = 10;
constexpr auto kNone = std::string_view::npos;

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
  return text.substr(0, text.find_last_not_of(" \t\r") + 1);
}

// These three return an empty text if the mark is missing, except that before() returns all.
std::string_view before(std::string_view text, std::string_view mark) {
  return text.substr(0, text.find(mark));
}
std::string_view after(std::string_view text, std::string_view mark) {
  const std::size_t at = text.find(mark);
  return at == kNone ? "" : text.substr(at + mark.size());
}
std::string_view between(std::string_view text, std::string_view left, std::string_view right) {
  return before(after(text, left), right);
}

std::string kept(std::string_view text) { return std::string(text.substr(0, kPrintedTextMax)); }
std::string file_of(std::string_view path) { return kept(path.substr(path.rfind('/') + 1)); }
bool is_indented(std::string_view line) { return line.starts_with(' ') || line.starts_with('\t'); }

class Reader {
 public:
  struct Found {
    Stack stack;
    std::size_t end = 0;  // the number of lines up to its last one
    bool is_of_error = false;
  };

  explicit Reader(std::string_view text) {
    for (; !text.empty(); text = after(text, "\n")) {
      const std::string_view line = before(text, "\n");
      lines_.push_back(line.substr(0, line.find_last_not_of('\r') + 1));
    }
    while (next_ < lines_.size()) read_line(lines_[next_++]);
  }

  std::size_t line_count() const { return lines_.size(); }
  std::vector<Found> found;

 private:
  std::string_view peek(std::size_t ahead = 0) const {
    return next_ + ahead < lines_.size() ? lines_[next_ + ahead] : "";
  }

  void add(Stack stack, bool is_of_error) {
    if (stack.frames.size() > kPrintedFramesMax) stack.frames.resize(kPrintedFramesMax);
    if (found.size() == kPrintedStacksMax && is_of_error) found.pop_back();
    if (!stack.frames.empty() && found.size() < kPrintedStacksMax)
      found.push_back({std::move(stack), next_, is_of_error});
  }

  void read_line(std::string_view line) {
    if (line.starts_with("goroutine ") && line.ends_with("]:")) return read_goroutine(line);
    if (line == "Traceback (most recent call last):") return read_traceback();
    if (line.ends_with("(most recent call first):")) return read_python_thread(line);
    if (line.starts_with('"') && trimmed(peek()).starts_with("java.lang.Thread.State:"))
      return read_java_thread(line);
    if (line.starts_with('"') && line.ends_with("\":") && trimmed(peek()).starts_with("at "))
      return read_java_deadlock(line);
    if (!is_indented(line) && is_indented(peek()) && trimmed(peek()).starts_with("at "))
      return read_exception(line);
    if (line.contains("==ERROR: AddressSanitizer: ")) return read_sanitizer(line);
    if (line.starts_with("SUMMARY: AddressSanitizer: ") && !found.empty()) found.back().end = next_;
    note_end_of_go(line);
  }

  // Its first stack is that of the wrong access: "#0 0x11a9 in append(int) /src/log.cc:12:3"
  void read_sanitizer(std::string_view heading) {
    const std::string_view error = after(heading, "Sanitizer: ");
    Stack stack{.thread = "AddressSanitizer", .state = kept(before(error, " on "))};
    stack.cause = kept(before(error.substr(error.starts_with("attempting ") ? 11 : 0), " "));
    std::ranges::replace(stack.cause, '-', '_');  // a fingerprint would drop them
    while (!peek().empty() && !is_indented(peek())) ++next_;
    for (; trimmed(peek()).starts_with('#'); ++next_) {
      const std::string_view line = before(peek(), " (BuildId");
      const std::string_view path = line.substr(line.rfind(' ') + 1);
      std::string_view function = after(line.substr(0, line.rfind(' ')), " in ");
      function = function.substr(0, function.rfind('('));
      const bool has_source = !path.starts_with('(');
      stack.frames.push_back({kept(function), has_source ? file_of(path) : "",
                              file_of(has_source ? path : between(path, "(", ")")),
                              is_library_function(function) || function.starts_with("__") ||
                                  path.contains("/asan") || path.contains("/libasan") ||
                                  path.contains("/sanitizer_common/")});
    }
    add(std::move(stack), /*is_of_error=*/true);
  }

  // -- Go

  void note_end_of_go(std::string_view line) {
    if (line.starts_with("panic: ")) go_end_ = {"", kept(line), {}, "panic"};
    if (line.starts_with("fatal error: ")) go_end_ = {"", kept(line), {}, "fatal"};
    if (line.starts_with("SIG") && peek().starts_with("PC="))
      go_end_ = {"", kept(line), {}, kept(before(line, ":"))};
    if (line.starts_with("[signal SIG") && !go_end_.cause.empty())
      go_end_.cause = kept(between(line, " ", ":"));
  }

  // The goroutine 0 is the scheduler, which only happened to take a signal.
  void read_goroutine(std::string_view heading) {
    const std::string_view number = between(heading, " ", " ");
    Stack stack = number == "0" ? Stack() : std::exchange(go_end_, {});
    stack.thread = "goroutine " + kept(number);
    const std::string_view state = before(between(heading, "[", "]"), ",");
    if (stack.cause.empty()) stack.state = kept(state);
    stack.is_suspect = state.starts_with("run") || state == "semacquire" || state == "chan send" ||
                       state.find("Mutex") != kNone;
    for (; !peek().empty() && peek(1).starts_with('\t'); next_ += 2) {
      const std::string_view function = peek().substr(0, peek().rfind('('));
      if (function.starts_with("created by ")) continue;
      stack.frames.push_back({kept(function), file_of(before(trimmed(peek(1)), " +0x")), "",
                              is_library_function(function)});
    }
    for (const Frame& frame : stack.frames)
      stack.is_suspect = stack.is_suspect && frame.function != "sync.(*WaitGroup).Wait";
    if (stack.is_suspect) stack.blame = Blame::kLockedOrBusy;
    const bool is_of_error = !stack.cause.empty();
    if (number != "0") add(std::move(stack), is_of_error);
    // A long dump of the other goroutines may follow a panic.
    const auto last = std::find_if(found.rbegin(), found.rend(),
                                   [](const Found& one) { return one.is_of_error; });
    if (last != found.rend() && last->stack.thread.starts_with("goroutine")) last->end = next_;
  }

  // -- Java and Node.js

  std::vector<Frame> read_at_lines() {
    std::vector<Frame> frames;
    for (; is_indented(peek()); ++next_) {
      if (!trimmed(peek()).starts_with("at ")) continue;
      const std::string_view call = after(peek(), "at ");
      const bool has_name = call.find('(') != kNone;
      const std::string_view path = has_name ? between(call, "(", ")") : call;
      std::string_view function = has_name ? trimmed(before(call, "(")) : "";
      // Java may name the module first: java.base/java.lang.Thread.run
      if (function.find('/') != kNone && function.find("/0x") == kNone)
        function.remove_prefix(function.rfind('/') + 1);
      frames.push_back({kept(before(function, "/0x")), file_of(path), "",
                        is_library_function(function) || path.starts_with("node:")});
    }
    return frames;
  }

  void read_exception(std::string_view heading) {
    Stack stack{"an exception", kept(heading), read_at_lines()};
    if (heading.starts_with("Exception in thread \"")) {
      stack.thread = "thread \"" + kept(between(heading, "\"", "\"")) + "\"";
      stack.state = kept(after(heading, "\" "));
      stack.cause = before(stack.state, ":");
    } else if (heading.starts_with("Caused by: ") && !found.empty()) {
      stack.thread = found.back().stack.thread;
      stack.state = kept(after(heading, ": "));
      if (!found.back().stack.cause.empty()) stack.cause = before(stack.state, ":");
    }
    add(std::move(stack), /*is_of_error=*/true);
  }

  void read_java_thread(std::string_view heading) {
    const std::string_view state = after(peek(), ": ");
    Stack stack{"Java thread \"" + kept(between(heading, "\"", "\"")) + "\"", kept(state),
                read_at_lines()};
    stack.is_suspect =
        state.starts_with("BLOCKED") || std::ranges::any_of(stack.frames, [](const Frame& frame) {
          return frame.function.ends_with("Lock.lock");
        });
    if (state.starts_with("WAITING")) stack.blame = Blame::kBlocked;
    if (stack.is_suspect) stack.blame = Blame::kLockedOrBusy;
    add(std::move(stack), /*is_of_error=*/false);
  }

  // After all threads, Java repeats those of each deadlock.
  void read_java_deadlock(std::string_view heading) {
    add({.thread = "Java thread \"" + kept(between(heading, "\"", "\"")) + "\"",
         .state = "in a deadlock",
         .frames = read_at_lines(),
         .blame = Blame::kInCycle},
        /*is_of_error=*/false);
  }

  // -- Python

  std::vector<Frame> read_file_lines() {
    std::vector<Frame> frames;
    for (; is_indented(peek()); ++next_) {
      if (!peek().starts_with("  File \"")) continue;
      const std::string_view path = between(peek(), "\"", "\"");
      const std::string_view rest = after(peek(), "\", line ");
      const bool is_of_python =
          path.find("/lib/python3") != kNone && path.find("-packages/") == kNone;
      frames.push_back({kept(after(rest, " in ")),
                        file_of(path) + ":" + kept(rest.substr(0, rest.find_first_of(", "))), "",
                        is_of_python || path.starts_with("<frozen")});
    }
    return frames;
  }

  // A traceback begins at the frame that has caught the exception.
  void read_traceback() {
    Stack stack{"a traceback", "", read_file_lines()};
    stack.state = kept(peek());
    const std::string outermost = stack.frames.empty() ? "" : stack.frames.front().function;
    if (outermost == "<module>" || outermost == "_run_module_as_main")
      stack.cause = before(stack.state, ":");
    std::ranges::reverse(stack.frames);
    add(std::move(stack), /*is_of_error=*/true);
  }

  // Of the module faulthandler.
  void read_python_thread(std::string_view heading) {
    Stack stack{"Python thread " + kept(between(heading, "hread ", " ")), "", read_file_lines()};
    stack.is_suspect = true;  // it tells more than the frames of the interpreter
    if (!stack.frames.empty() &&
        (!stack.frames.front().is_of_runtime || stack.frames.front().source.starts_with("thread")))
      stack.blame = Blame::kUnknown;
    add(std::move(stack), /*is_of_error=*/heading.starts_with("Current"));
  }

  std::vector<std::string_view> lines_;
  std::size_t next_ = 0;
  Stack go_end_;  // the state and the cause for the next goroutine
};

}  // namespace

Stacks read_printed_stacks(std::string_view text) {
  Stacks stacks;
  Reader reader(text);
  for (Reader::Found& one : reader.found) stacks.push_back(std::move(one.stack));
  return stacks;
}

Stacks read_final_stack(std::string_view log) {
  const Reader reader(log.substr(log.size() - std::min(log.size(), kFinalBytesMax)));
  const auto find_last = [&](bool needs_cause, std::size_t lines_after_max) {
    return std::find_if(reader.found.rbegin(), reader.found.rend(), [&](const Reader::Found& one) {
      return one.is_of_error && (!needs_cause || !one.stack.cause.empty()) &&
             reader.line_count() - one.end <= lines_after_max;
    });
  };
  auto last = find_last(true, kLinesAfterUncaughtMax);
  if (last == reader.found.rend()) last = find_last(false, kLinesAfterLoggedMax);
  return last == reader.found.rend() ? Stacks() : Stacks{last->stack};
}

}  // namespace plumbline::frames
