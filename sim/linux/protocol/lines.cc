#include "sim/linux/protocol/lines.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>

#include "nodes/base/assert.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/percent.h"
#include "nodes/base/quote_json.h"
#include "sim/linux/protocol/note_encoding.h"

namespace plumbline::supervisor {
namespace {

constexpr std::size_t kUnfinishedBytesMax = 200;
constexpr std::string_view kRecordLine = R"({"supervised_record":")";
constexpr std::string_view kCoreLine = R"({"plumbline_core":)";

// Removes a name or a value from the front of `text`, and the delimiter that follows it.
std::string_view take_json(std::string_view& text) {
  std::size_t end = 0;
  bool in_string = false;
  for (int depth = 0;; ++end) {
    PLUMB_ASSERT(end < text.size());
    const char c = text[end];
    if (c == '\\') ++end;
    if (c == '"') in_string = !in_string;
    if (in_string) continue;
    if (depth == 0 && (c == ':' || c == ',' || c == '}')) break;
    depth += (c == '{' || c == '[') - (c == '}' || c == ']');
  }
  std::string_view taken = text.substr(0, end);
  text.remove_prefix(text[end] == '}' ? text.size() : end + 1);
  while (taken.starts_with(' ')) taken.remove_prefix(1);
  while (taken.ends_with(' ')) taken.remove_suffix(1);
  return taken;
}

// A path need not be UTF-8, so it has percent coding.
std::string quote_path(std::string_view path) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '%'; };
  return quote_json(encode_percent_except(path, is_plain));
}

std::string inputs_member(const std::vector<std::string>& paths) {
  std::string list;
  for (const std::string& path : paths) list += (list.empty() ? "" : ",") + quote_path(path);
  return list.empty() ? "" : R"(,"inputs":[)" + list + "]";
}

std::string calls_member(std::string_view calls) {
  return calls.empty() ? "" : R"(,"strace":)" + quote_json(calls);
}

std::string preemptions_member(const std::vector<sim::Preemption>& preemptions) {
  std::string list;
  for (const sim::Preemption& one : preemptions) {
    list += fmt::format("{}[{},{},{},{},{}]", list.empty() ? "" : ",", one.id, one.thread,
                        one.hold_ns, quote_path(one.place), quote_path(one.function));
  }
  return list.empty() ? "" : R"(,"preempted":[)" + list + "]";
}

// [[thread, state, cause, is_suspect, [[function, source, place, is_of_runtime]...], blame]...]
std::string stacks_member(const frames::Stacks& stacks) {
  std::string list;
  for (const frames::Stack& stack : stacks) {
    std::string rows;
    for (const frames::Frame& frame : stack.frames) {
      rows += fmt::format("{}[{},{},{},{}]", rows.empty() ? "" : ",", quote_path(frame.function),
                          quote_path(frame.source), quote_path(frame.place), frame.is_of_runtime);
    }
    list += fmt::format("{}[{},{},{},{},[{}],{}]", list.empty() ? "" : ",",
                        quote_path(stack.thread), quote_path(stack.state), quote_path(stack.cause),
                        stack.is_suspect, rows, static_cast<int>(stack.blame));
  }
  return list.empty() ? "" : R"(,"stacks":[)" + list + "]";
}

// [seed, steps per second, whether it names places, spared id...]
sim::PreemptionOrder parse_order(std::string_view list) {
  std::vector<std::uint64_t> numbers;
  while (list != "]") {
    list.remove_prefix(list.find_first_not_of("[, "));
    const std::size_t end = list.find_first_of(",]");
    numbers.push_back(parse_number<std::uint64_t>(list.substr(0, end)).value());
    list.remove_prefix(end);
  }
  return {.seed = numbers.at(0),
          .steps_per_second = static_cast<std::int64_t>(numbers.at(1)),
          .spared = {numbers.begin() + 3, numbers.end()},
          .names_places = numbers.at(2) != 0};
}

// Both ends are the same executable, so these travel as in a note.
template <class Fields>
std::string encode_as_note(const Fields& fields) {
  std::string bytes;
  append_field(bytes, fields);
  return encode_percent(bytes);
}

template <class Fields>
Fields decode_quoted_note(std::string_view text) {
  const std::string bytes = decode_percent_leniently(text.substr(1, text.rfind('"') - 1));
  std::string_view rest = bytes;
  return take_field<Fields>(rest);
}

}  // namespace

Stopped cannot_trace(const std::string& reason) {
  return {"cannot-trace",
          "cannot trace the program: " + reason +
              "; run it on x86-64 Linux with ptrace and seccomp allowed, or let the "
              "node speak the lockstep protocol, which needs no tracing"};
}

Stopped killed_from_outside(int signal) {
  return {"killed", fmt::format("signal {} came from outside the run, perhaps for lack of memory; "
                                "run it again, with fewer --jobs",
                                signal)};
}

Step parse_step(std::string_view line) {
  Step step;
  std::string members;
  bool has_body = false;
  line.remove_prefix(line.find('{') + 1);
  while (!line.empty()) {
    const std::string_view name = take_json(line);
    const std::string_view value = take_json(line);
    if (name == R"("now_ns")") {
      step.now_ns = parse_number<std::int64_t>(value).value();
    } else if (name == R"("wall_ns")") {
      step.wall_ns = parse_number<std::int64_t>(value).value();
    } else if (name == R"("seed")") {
      step.seed = parse_number<std::uint64_t>(value).value();
    } else if (name == R"("start")") {
      step.start = parse_number<std::uint64_t>(value).value();
    } else if (name == R"("boot")") {
      step.boot = parse_number<std::uint64_t>(value).value();
    } else if (name == R"("timed")") {
      step.is_timed = value == "true";
    } else if (name == R"("strace")") {
      step.is_straced = value == "true";
    } else if (name == R"("stacks")") {
      if (value == "true") step.request = Step::Request::kTakeStacks;
    } else if (name == R"("preempt")") {
      step.preemption = parse_order(value);
    } else if (name == R"("cores")") {
      step.cores = decode_quoted_note<CoreOrder>(value);
    } else if (name == R"("write_cores")") {
      if (value == "true") step.request = Step::Request::kWriteCores;
    } else if (name != R"("lockstep")") {
      members += fmt::format("{}{}:{}", members.empty() ? "" : ",", name, value);
    }
    if (name == R"("dest")") step.dest = value;
    if (name == R"("body")") has_body = true;
  }
  if (has_body) step.message = "{" + members + "}\n";
  return step;
}

std::string done_line(std::optional<std::int64_t> wake_ns, std::string_view unfinished,
                      const std::vector<std::string>& inputs, std::string_view calls,
                      const std::vector<sim::Preemption>& preemptions) {
  // The mark tells this line from one that the program has written itself.
  std::string line = R"({"done":true,"supervised":true)";
  if (wake_ns) line += fmt::format(R"(,"wake_ns":{})", *wake_ns);
  if (!unfinished.empty()) {
    line += R"(,"unfinished":)" + quote_json(unfinished.substr(0, kUnfinishedBytesMax));
  }
  return line + inputs_member(inputs) + calls_member(calls) + preemptions_member(preemptions) +
         "}\n";
}

std::string stopped_line(const Stopped& stopped, const std::vector<std::string>& inputs,
                         std::string_view calls, const std::vector<sim::Preemption>& preemptions) {
  return fmt::format(R"({{"stopped":"{}","text":{}{}}})", stopped.kind, quote_json(stopped.text),
                     inputs_member(inputs) + calls_member(calls) + preemptions_member(preemptions) +
                         stacks_member(stopped.stacks)) +
         "\n";
}

std::string encode_core_order(const CoreOrder& order) { return encode_as_note(order); }

std::string core_lines(const std::vector<CoreFile>& cores) {
  std::string lines;
  for (const CoreFile& core : cores)
    lines += fmt::format("{}\"{}\"}}\n", kCoreLine, encode_as_note(core));
  return lines;
}

std::optional<CoreFile> parse_core_line(std::string_view line) {
  if (!line.starts_with(kCoreLine)) return std::nullopt;
  return decode_quoted_note<CoreFile>(line.substr(kCoreLine.size()));
}

std::string record_line(std::string_view record) {
  return fmt::format("{}{}\"}}\n", kRecordLine, encode_percent(record));
}

std::optional<std::string> parse_record_line(std::string_view line) {
  if (!line.starts_with(kRecordLine) || !line.ends_with("\"}")) return std::nullopt;
  line.remove_prefix(kRecordLine.size());
  return decode_percent_leniently(line.substr(0, line.rfind('"')));
}

std::optional<Step> read_step(std::string& buffer) {
  std::size_t end = buffer.find('\n');
  while (end == std::string::npos) {
    char piece[1 << 16];
    const ssize_t size = TEMP_FAILURE_RETRY(::read(STDIN_FILENO, piece, sizeof piece));
    if (size <= 0) return std::nullopt;
    buffer.append(piece, size);
    end = buffer.find('\n', buffer.size() - size);
  }
  Step step = parse_step(std::string_view(buffer).substr(0, end));
  buffer.erase(0, end + 1);
  return step;
}

void write_all(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t size = TEMP_FAILURE_RETRY(::write(descriptor, bytes.data(), bytes.size()));
    if (size < 0) return;  // the reader has gone, and stdin ends as well
    bytes.remove_prefix(size);
  }
}

}  // namespace plumbline::supervisor
