#include "checker/formats/load.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstdint>
#include <fstream>
#include <optional>
#include <utility>

#include "checker/formats/jepsen_log.h"
#include "checker/formats/maelstrom.h"
#include "checker/formats/micro.h"
#include "checker/formats/model_guess.h"
#include "checker/formats/streams.h"
#include "checker/history/names.h"

namespace plumbline::checker {
namespace {

struct Format {
  std::string_view name;
  std::string_view ending;       // Of the name of a file; only if the content does not tell.
  decltype(&stream_micro) stream;  // nullptr: the native format.
};

constexpr std::array<Format, 8> kFormats = {{
    {"native", ".jsonl", nullptr},
    {"jepsen-edn", ".edn", read_jepsen_edn},
    {"jepsen-json", ".json", read_jepsen_json},
    {"jepsen-log", ".log", read_jepsen_log},
    {"micro", ".micro", stream_micro},
    {"edn-lines", "", read_jepsen_edn},
    {"edn", "", read_jepsen_edn},
    {"json", "", read_jepsen_json},
}};

constexpr auto kNames = [] {
  std::array<std::string_view, kFormats.size()> names;
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = kFormats[i].name;
  return names;
}();

const Format* format_named(std::string_view name) {
  for (const Format& format : kFormats) {
    if (format.name == name) return &format;
  }
  return nullptr;
}

std::string_view skip_blank(std::string_view text, std::string_view blank = " \t\r\n,") {
  const auto begin = text.find_first_not_of(blank);
  return begin == std::string_view::npos ? std::string_view() : text.substr(begin);
}

std::string_view skip_edn_comments(std::string_view text) {
  for (text = skip_blank(text); text.starts_with(';'); text = skip_blank(text)) {
    const auto end = text.find('\n');
    text = end == std::string_view::npos ? std::string_view() : text.substr(end);
  }
  return text;
}

// What the first element of a list, or a bare one, tells.
std::string_view format_of_element(std::string_view text) {
  if (!text.starts_with('{')) return {};
  text = skip_blank(text.substr(1));
  if (text.starts_with(':')) return "jepsen-edn";
  if (!text.starts_with('"')) return {};
  const std::string_view line = text.substr(0, text.find('\n'));
  const bool native = line.find("\"plumbline_history\"") != std::string_view::npos;
  return native ? "native" : "jepsen-json";
}

bool has_jepsen_entry(std::string_view text) {
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    if (!find_jepsen_entry(line).process.empty()) return true;
    text.remove_prefix(std::min(text.size(), line.size() + 1));
  }
  return false;
}

std::string_view format_of_content(std::string_view text) {
  const std::string_view first_line = text.substr(0, text.find('\n'));
  const bool entry = text.starts_with('{') || text.starts_with('[') || text.starts_with('(');
  if (!entry && has_jepsen_entry(text)) return "jepsen-log";
  text = skip_edn_comments(text);
  if (text.starts_with('(') || text.starts_with("#jepsen.")) return "jepsen-edn";
  if (text.starts_with('[')) {
    text = skip_edn_comments(text.substr(1));
    if (text.starts_with("#jepsen.")) return "jepsen-edn";
  }
  if (const auto format = format_of_element(text); !format.empty()) return format;
  return looks_like_micro(first_line) ? "micro" : std::string_view();
}

Result<const Format*> choose(std::string_view name, std::string_view beginning, bool readable,
                             const std::string& file) {
  if (!name.empty()) {
    if (const Format* format = format_named(name)) return format;
    return Problem{Problem::Kind::kMalformed, file, 0, unknown_name("format", name, kNames)};
  }
  if (const Format* format = format_named(format_of(beginning, file))) return format;
  if (!readable) {
    return Problem{Problem::Kind::kIo, file, 0,
                   errno == EISDIR
                       ? "is a folder; name the history in it, such as history.edn of Jepsen"
                       : "cannot be read"};
  }
  if (beginning.starts_with("JEPSEN")) {
    return Problem{Problem::Kind::kMalformed, file, 0,
                   "is in Jepsen's binary format; use history.edn from the same folder"};
  }
  if (beginning.empty()) return Problem{Problem::Kind::kTruncated, file, 0, "the file is empty"};
  return Problem{Problem::Kind::kMalformed, file, 1,
                 "the format cannot be detected; name it: native, jepsen-edn, jepsen-json, "
                 "jepsen-log or micro"};
}

}  // namespace

std::string_view format_of(std::string_view beginning, std::string_view file) {
  if (const auto format = format_of_content(beginning); !format.empty()) return format;
  for (const Format& format : kFormats) {
    if (!format.ending.empty() && file.ends_with(format.ending)) return format.name;
  }
  return {};
}

namespace {

// Sets `written_by` if the history is in a foreign format, and the options name its workload.
Result<Meta> stream_in_format(std::istream& in, const std::string& file, const LoadOptions& options,
                              const TakeOperation& take, const MaelstromWorkload*& written_by) {
  auto semantics = Semantics::parse(options.semantics);
  if (!semantics) return semantics.problem();
  auto params = Params::parse(options.params);
  if (!params) return params.problem();
  if (!options.workload.empty()) {
    const auto workload = find_workload(options.workload);
    if (!workload) return workload.problem();
    params.value().written_by = workload.value();
  }
  InputBuffer buffer(in, options.progress);
  const std::string_view beginning = buffer.beginning();
  auto format = choose(options.format, beginning, !in.bad(), file);
  if (!format) return format.problem();

  std::istream input(&buffer);
  ModelGuess guess;
  const TakeOperation take_meant = [&](std::uint64_t index, Operation&& operation) {
    semantics.value().apply(operation);
    guess.see(operation);
    take(index, std::move(operation));
  };
  Meta meta;
  if (format.value()->stream == nullptr) {
    auto read = stream_history(input, file, take_meant);
    if (!read) return read;
    meta = std::move(read.value());
  } else {
    auto done = format.value()->stream(input, file, params.value(), take_meant, meta);
    if (!done) return done.problem();
    meta.semantics = guess.model();
    written_by = params.value().written_by;
  }
  if (!options.model.empty()) meta.semantics = options.model;
  return meta;
}

}  // namespace

Result<Meta> stream_any_history(std::istream& in, const std::string& file,
                                const LoadOptions& options, const TakeOperation& take) {
  const MaelstromWorkload* written_by = nullptr;
  return stream_in_format(in, file, options, take, written_by);
}

Result<History> load_history(std::istream& in, const std::string& file,
                             const LoadOptions& options) {
  History history;
  const TakeOperation take = [&](std::uint64_t index, Operation&& op) {
    if (index >= history.operations.size()) history.operations.resize(index + 1);
    history.operations[index] = std::move(op);
  };
  const MaelstromWorkload* written_by = nullptr;
  auto meta = stream_in_format(in, file, options, take, written_by);
  if (!meta) return meta.problem();
  history.meta = std::move(meta.value());
  if (written_by != nullptr) mark_final_reads(history, *written_by);
  if (auto fault = fault_of(history)) {
    return Problem{Problem::Kind::kMalformed, file, 0, *fault};
  }
  return history;
}

Result<History> load_history_file(const std::string& path, const LoadOptions& options) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return Problem{Problem::Kind::kIo, path, 0, with_errno("cannot be opened")};
  return load_history(in, path, options);
}

}  // namespace plumbline::checker
