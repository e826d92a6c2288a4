#include "checker/formats/jepsen_log.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "checker/formats/byte_source.h"
#include "checker/formats/edn.h"
#include "checker/formats/jepsen.h"
#include "checker/formats/streams.h"
#include "checker/history/lines.h"

namespace plumbline::checker {
namespace {

constexpr std::array<std::string_view, 4> kLoggedTypes = {":invoke", ":ok", ":fail", ":info"};
constexpr std::string_view kBlank = " \t";

bool is_process(std::string_view word) {
  if (word == ":nemesis") return true;
  return !word.empty() && word.find_first_not_of("0123456789") == std::string_view::npos;
}

class Log {
 public:
  Log(std::istream& in, const std::string& file, const Params& params, const TakeOperation& take)
      : lines_(in, kLineBytesMax), file_(file), jepsen_(params, take) {}

  Status read(Meta& meta) {
    for (;;) {
      switch (lines_.next()) {
        case Lines::Next::kLine: break;
        case Lines::Next::kEnd: return end(meta);
        case Lines::Next::kPartial:
          return problem(Problem::Kind::kTruncated,
                         "truncated: the last line has no end; add one if nothing is missing");
        case Lines::Next::kTooLong:
          return problem(Problem::Kind::kMalformed,
                         "the line is longer than " + std::to_string(kLineBytesMax) + " bytes");
        case Lines::Next::kUnreadable: return problem(Problem::Kind::kIo, "cannot be read");
      }
      const JepsenLogEntry found = find_jepsen_entry(lines_.text());
      if (found.process.empty()) continue;
      any_ = true;
      if (auto done = read_entry(found); !done) return done;
    }
  }

 private:
  static constexpr std::size_t kLineBytesMax = std::size_t{16} << 20;

  Problem problem(Problem::Kind kind, std::string reason) const {
    return {kind, file_, lines_.number(), std::move(reason)};
  }

  Status end(Meta& meta) {
    if (!any_) {
      return Problem{Problem::Kind::kMalformed, file_, 0,
                     "none of its " + std::to_string(lines_.number()) +
                         " lines is an operation as Jepsen logs it: '0 :invoke :write 3'"};
    }
    if (auto fault = jepsen_.end()) return fault_of_entry(std::move(*fault));
    meta.completions_only = jepsen_.completions_only();
    return Done{};
  }

  Problem fault_of_entry(std::string reason) const {
    return {Problem::Kind::kMalformed, file_, jepsen_.line(), std::move(reason)};
  }

  Status read_entry(const JepsenLogEntry& found) {
    if (found.process == ":nemesis") return Done{};
    ByteSource source(found.rest, lines_.number());
    EdnReader reader(source);
    JepsenEntry entry;
    entry.line = lines_.number();
    ByteSource process(found.process, entry.line);
    entry.put(EntryMember::kProcess, EdnReader(process).form());
    entry.put(EntryMember::kType, Value(found.type));
    entry.put(EntryMember::kFunction, reader.form());
    if (reader.significant() != ByteSource::kEnd) entry.put(EntryMember::kValue, reader.form());
    if (source.failed()) return source.problem(file_);
    std::string error;
    while (source.peek() != ByteSource::kEnd) error += static_cast<char>(source.take());
    const auto begin = error.find_first_not_of(kBlank);
    if (begin != std::string::npos) entry.put(EntryMember::kError, Value(error.substr(begin)));
    move_reason(entry);
    if (auto fault = jepsen_.entry(entry)) return fault_of_entry(std::move(*fault));
    return Done{};
  }

  // Of an operation that did not succeed, a keyword in place of the value says why.
  static void move_reason(JepsenEntry& entry) {
    const Value& type = entry[EntryMember::kType];
    const Value& value = entry[EntryMember::kValue];
    const bool failed = type == Value(":fail") || type == Value(":info");
    if (!failed || !value.is_string() || !value.text().starts_with(':')) return;
    entry.put(EntryMember::kError, Value(value));
    entry[EntryMember::kValue] = Value();
  }

  Lines lines_;
  const std::string& file_;
  Jepsen jepsen_;
  bool any_ = false;
};

}  // namespace

JepsenLogEntry find_jepsen_entry(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  for (auto at = line.find(':'); at != std::string_view::npos; at = line.find(':', at + 1)) {
    const std::string_view here = line.substr(at);
    const auto type =
        std::find_if(kLoggedTypes.begin(), kLoggedTypes.end(), [&](std::string_view name) {
          return here.starts_with(name) && here.size() > name.size() &&
                 kBlank.find(here[name.size()]) != std::string_view::npos;
        });
    if (type == kLoggedTypes.end()) continue;
    const auto end = line.substr(0, at).find_last_not_of(kBlank);
    if (end == std::string_view::npos || end + 1 == at) continue;
    const auto begin = line.find_last_of(kBlank, end) + 1;  // 0 if the line begins with it.
    const std::string_view process = line.substr(begin, end + 1 - begin);
    const auto rest = line.find_first_not_of(kBlank, at + type->size());
    if (is_process(process) && rest != std::string_view::npos) {
      return {process, *type, line.substr(rest)};
    }
  }
  return {};
}

Status read_jepsen_log(std::istream& in, const std::string& file, const Params& params,
                       const TakeOperation& take, Meta& meta) {
  return Log(in, file, params, take).read(meta);
}

}  // namespace plumbline::checker
