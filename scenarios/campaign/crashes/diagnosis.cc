#include "scenarios/campaign/crashes/diagnosis.h"

#include <signal.h>
#include <string.h>

#include <cxxabi.h>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <initializer_list>
#include <string_view>

#include "scenarios/campaign/crashes/death_stack.h"
#include "scenarios/run/run_directory.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uintptr_t kNullPageBytes = 64 * 1024;
constexpr std::size_t kSentenceBytesMax = 500;

// A kind of death, in words.
struct Symptom {
  // What tells causes with the same name apart.
  enum class Place : std::uint8_t {
    kLine,       // the innermost function and its line, and for a group also the callers
    kFunctions,  // the same without the line, which is a matter of chance
    kInName,     // the name has it already; the functions only tell groups apart
    kNone,       // the stack shows a victim
  };
  std::string name;  // without the values of this run
  std::string message;
  Place place = Place::kLine;
  std::string advice = {};
};

template <std::size_t kSize>
std::string text_from(const std::array<char, kSize>& text) {
  return {text.data(), ::strnlen(text.data(), kSize)};
}

std::string first_line_of(const std::string& text) { return text.substr(0, text.find('\n')); }

// From the last occurrence of the marker to the end; empty if there is none.
std::string from_last(const std::string& text, std::string_view marker) {
  return text.substr(std::min(text.rfind(marker), text.size()));
}

std::string last_line_of(const std::string& text) { return text.substr(text.rfind('\n') + 1); }

std::string with_last_output(const std::string& message, const std::string& errors) {
  return errors.empty() ? message : message + "; the last output was: " + last_line_of(errors);
}

Symptom corrupt_heap(const std::string& message) {
  return {"corrupt heap", "corrupt heap: " + message, Symptom::Place::kNone,
          "The stack shows where the damage was noticed. To see where it was done, build with "
          "-fsanitize=address and replay the run."};
}

Symptom symptom_of_abort(const std::string& errors) {
  const std::string last = last_line_of(errors);
  // Of assert(): "program: file:line: function: Assertion `x' failed."
  if (const std::string what = from_last(last, "Assertion "); !what.empty()) {
    const std::size_t end = what.rfind("' failed");
    if (end != std::string::npos && end > 11) {
      const std::string name = "assertion failed: " + what.substr(11, end - 11);
      return {name, name + "\n" + last};
    }
  }
  for (const char* start : {"malloc", "free()", "realloc()", "double free", "corrupted ",
                            "munmap_chunk", "tcache", "Fatal glibc error: malloc"}) {
    if (last.starts_with(start)) return corrupt_heap(last);
  }
  if (const std::string call = from_last(errors, "nondeterminism: "); !call.empty()) {
    return {first_line_of(call), call, Symptom::Place::kInName};
  }
  if (std::string text = from_last(errors, "assertion failed: "); !text.empty()) {
    // The sentence has the node and the time.
    const std::string context = from_last(text, " [");
    if (context.find(", seed ") != std::string::npos) text.resize(text.size() - context.size());
    return {place_of_crash(first_line_of(text) + " ["), text, Symptom::Place::kInName};
  }
  return {"abort", with_last_output("abort() was called", errors)};
}

// glibc has sigabbrev_np() only from version 2.32 on.
std::string name_of_signal(int signal) {
  constexpr std::array kNames = {
      "HUP",  "INT",  "QUIT", "ILL",    "TRAP",   "ABRT",  "BUS",  "FPE",  "KILL", "USR1", "SEGV",
      "USR2", "PIPE", "ALRM", "TERM",   "STKFLT", "CHLD",  "CONT", "STOP", "TSTP", "TTIN", "TTOU",
      "URG",  "XCPU", "XFSZ", "VTALRM", "PROF",   "WINCH", "POLL", "PWR",  "SYS"};
  static_assert(SIGHUP == 1 && SIGBUS == 7 && SIGSYS == kNames.size());
  if (signal < SIGHUP || signal > SIGSYS) return "signal " + std::to_string(signal);
  return std::string("SIG") + kNames[signal - SIGHUP];
}

Symptom symptom_of_signal(int signal, const BlackBox& box, const DeathStack& stack,
                          const std::string& errors) {
  if (signal == SIGABRT) return symptom_of_abort(errors);
  const std::string name = name_of_signal(signal);
  if (signal == SIGFPE) return {name, "division by zero, or its overflow (SIGFPE)"};
  if (signal != SIGSEGV) return {name, "died of " + name + " (" + ::strsignal(signal) + ")"};
  if (stack.is_in_allocator) return corrupt_heap("the allocator crashed (SIGSEGV)");
  const bool is_null = box.cause == BlackBox::Cause::kSignal && box.address < kNullPageBytes;
  return {name, is_null ? "use of a null pointer (SIGSEGV)" : "invalid memory access (SIGSEGV)"};
}

Symptom symptom_of_exception(const BlackBox& box) {
  std::string type = text_from(box.exception_type);
  if (type.empty()) return {"std::terminate", "std::terminate() was called"};
  if (char* const plain = abi::__cxa_demangle(type.c_str(), nullptr, nullptr, nullptr)) {
    type = plain;
    std::free(plain);
  }
  const std::string text = text_from(box.exception_text);
  return {"uncaught " + type, "uncaught exception " + type + (text.empty() ? "" : ": " + text)};
}

Symptom symptom_of_report(const std::string& errors) {
  const std::string report = from_last(errors, "ERROR: ");
  if (report.find("Sanitizer: ") == std::string::npos) {
    return {"undefined behaviour", "sanitizer: " + from_last(errors, "runtime error: ")};
  }
  const std::string text = report.substr(report.find(' ') + 1);
  const std::string line = first_line_of(text);
  const std::string name = line.substr(0, std::min(line.find(" on "), line.find(" 0x")));
  return {name, name + "\n" + text};
}

Symptom symptom_of(const JobEnd& end, const BlackBox& box, const DeathStack& stack) {
  using Cause = BlackBox::Cause;
  using Place = Symptom::Place;
  std::string errors = box.output.front() == 0 ? end.errors : text_from(box.output);
  errors.resize(errors.find_last_not_of('\n') + 1);
  const std::string limit = seconds_text(TrueTime{} + box.place().event_time_max);
  if (end.how == JobEnd::How::kOutOfMemory) {
    return {"exceeded the memory limit", "exceeded the memory limit", Place::kNone};
  }
  switch (box.cause) {
    case Cause::kException: return symptom_of_exception(box);
    case Cause::kSanitizer: return symptom_of_report(errors);
    case Cause::kStackOverflow:
      return {"stack overflow", "stack overflow", Place::kFunctions,
              "A task has a stack of " + std::to_string(box.place().stack_bytes / 1024) +
                  " KiB. If it needs more, raise System::stack_kib."};
    case Cause::kEndless:
      return {kEndlessEvent, "an event did not end within " + limit + " of CPU time",
              Place::kInName,
              "Simulated time stands still until the code returns or waits with its Yield. If the "
              "event is only slow, raise System::event_time_max."};
    case Cause::kBlocked:
      return {kEndlessEvent, "an event blocked its thread for " + limit, Place::kInName,
              "All nodes share one thread, so nothing can end this wait. Wait with a Yield."};
    case Cause::kStandstill:
      return {"time stands still",
              "time stands still: " + std::to_string(sim::kScheduledForNowMax) +
                  " events were scheduled without a delay",
              Place::kInName, "Look for a timer or a sleep whose deadline has already passed."};
    default: break;
  }
  if (end.signal != 0) return symptom_of_signal(end.signal, box, stack, errors);
  const std::string name = "exit(" + std::to_string(end.exit_status) + ")";
  return {name, with_last_output(name + " was called", errors)};
}

std::string sentence_of(const Diagnosis& found, const DeathStack& stack) {
  const std::string& node = found.death.node;
  std::string text =
      (node.empty() ? "outside the nodes" : node) + " at " + seconds_text(found.place.now);
  if (!stack.culprit.empty()) text += ", in " + stack.culprit;
  return text + ": " + first_line_of(found.death.message).substr(0, kSentenceBytesMax);
}

}  // namespace

Diagnosis diagnose(const JobEnd& end) {
  const std::shared_ptr<const BlackBox> box = end.box ? end.box : make_black_box();
  Diagnosis found{.place = box->place()};
  if (end.is_fault_of_machine()) {
    found.verdict = RunVerdict::kInfrastructure;
    found.property = name_of(found.verdict);
    found.sentence = end.how == JobEnd::How::kTimedOut
                         ? "exceeded the time limit"
                         : "was killed from outside, perhaps because memory ran out";
    found.signature = found.property + "/" + found.sentence;
    found.death = {.node = text_from(found.place.node), .message = found.sentence};
    return found;
  }
  const DeathStack stack = read_stack(*box);
  const Symptom symptom = symptom_of(end, *box, stack);
  if (symptom.name.starts_with("nondeterminism:")) found.verdict = RunVerdict::kNondeterminism;
  found.death = {text_from(found.place.node), symptom.message, symptom.advice, stack.lines};
  if (!stack.culprit.empty() && stack.line == 0 && symptom.advice.empty()) {
    found.death.advice = "To see files and lines, compile with -g and replay the run.";
  }
  found.sentence = sentence_of(found, stack);
  found.property = symptom.name;
  found.signature = std::string(name_of(found.verdict)) + "/" + symptom.name;
  if (symptom.place == Symptom::Place::kNone || stack.functions.empty()) return found;
  if (symptom.place != Symptom::Place::kInName) found.property += " in " + stack.functions.front();
  for (std::size_t i = 0; i < stack.functions.size(); ++i) {
    found.signature += (i == 0 ? " in " : " < ") + stack.functions[i];
    if (i == 0 && symptom.place == Symptom::Place::kLine && stack.line > 0) {
      found.signature += ":" + std::to_string(stack.line);
    }
  }
  return found;
}

}  // namespace plumbline::scenarios
