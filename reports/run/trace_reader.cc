#include "reports/run/trace_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "checker/history/text.h"
#include "reports/json_fields.h"
#include "reports/run/trace_details.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::uint64_t kVersion = 1;
constexpr std::size_t kRecordBytes = 64;

template <typename Number>
Number little_endian(const char* bytes) {
  std::uint64_t value = 0;
  for (std::size_t i = sizeof(Number); i-- > 0;) {
    value = value << 8 | static_cast<unsigned char>(bytes[i]);
  }
  return static_cast<Number>(value);
}

TraceRecord record_at(const char* bytes) {
  TraceRecord record{.time_ns = little_endian<std::int64_t>(bytes),
                     .event = little_endian<std::uint64_t>(bytes + 8),
                     .kind = little_endian<std::uint64_t>(bytes + 16),
                     .node = little_endian<std::uint32_t>(bytes + 24),
                     .incarnation = little_endian<std::uint32_t>(bytes + 28)};
  for (std::size_t i = 0; i < 4; ++i) {
    record.numbers[i] = little_endian<std::uint64_t>(bytes + 32 + 8 * i);
  }
  return record;
}

checker::Problem problem(checker::Problem::Kind kind, const std::string& file, std::string reason) {
  return {.kind = kind, .file = file, .line = 1, .reason = std::move(reason)};
}

std::optional<std::uint64_t> id_in(const Json& object) {
  return checker::whole_number<std::uint64_t>(text_in(object, "id"), 16);
}

void read_words(const Json& header, Trace& trace) {
  for (const Json& kind : member(header, "kinds")) {
    if (const auto id = id_in(kind)) {
      trace.kinds[*id] = {.name = text_in(kind, "name"), .text = text_in(kind, "text")};
    }
  }
  for (const Json& word : member(header, "names")) {
    if (const auto id = id_in(word)) trace.names[*id] = text_in(word, "name");
  }
  for (const Json& node : member(header, "nodes")) {
    trace.nodes[static_cast<std::uint32_t>(count_in(node, "id"))] = text_in(node, "name");
  }
}

void read_header(const Json& header, Trace& trace) {
  if (const auto seed = seed_in(header, "seed")) trace.seed = seed_text(*seed);
  trace.hash = text_in(header, "hash");
  trace.first = count_in(header, "first");
  trace.total = count_in(header, "total");
  read_words(header, trace);
  read_trace_details(header, trace);
}

void read_records(std::string_view bytes, Trace& trace) {
  trace.records.reserve(bytes.size() / kRecordBytes);
  for (; bytes.size() >= kRecordBytes; bytes.remove_prefix(kRecordBytes)) {
    trace.records.push_back(record_at(bytes.data()));
  }
  if (!bytes.empty()) {
    trace.notes.push_back(
        fmt::format("the last {} of the trace are an incomplete record and are left out",
                    counted(bytes.size(), "byte")));
  }
}

void note_missing(std::uint64_t announced, Trace& trace) {
  if (trace.records.size() != announced) {
    trace.notes.push_back(fmt::format("the header of the trace announces {}, but the file has {}",
                                      counted(announced, "record"),
                                      with_commas(trace.records.size())));
  }
  if (trace.first > 0) {
    trace.notes.push_back(fmt::format("the trace does not contain the first {} of the run",
                                      counted(trace.first, "record")));
  }
}

checker::Result<Trace> parse_body(const Json& header, std::string_view records) {
  Trace trace;
  read_header(header, trace);
  read_records(records, trace);
  note_missing(count_in(header, "records"), trace);
  return trace;
}

}  // namespace

std::string Trace::name_of(const TraceRecord& record) const {
  const auto kind = kinds.find(record.kind);
  return kind == kinds.end() ? fmt::format("kind {:016x}", record.kind) : kind->second.name;
}

bool is_name_of_client(std::string_view name) {
  return name.size() > 1 && name[0] == 'c' &&
         name.find_first_not_of("0123456789", 1) == std::string::npos;
}

std::string Trace::node_name(std::uint32_t node) const {
  if (node == 0) return "world";
  const auto named = nodes.find(node);
  return named != nodes.end() && !named->second.empty() ? named->second : fmt::format("n{}", node);
}

std::string Trace::who(const TraceRecord& record) const {
  const std::string name = node_name(record.node);
  return record.node == 0 ? name : fmt::format("{}.{}", name, record.incarnation);
}

checker::Result<Trace> parse_trace(std::string_view content, const std::string& file_name) {
  using Kind = checker::Problem::Kind;
  const std::size_t end = content.find('\n');
  if (end == std::string_view::npos) {
    return problem(Kind::kTruncated, file_name, "the trace has no complete first line");
  }
  const Json header = parsed(std::string(content.substr(0, end)));
  if (text_in(header, "format") != "plumbline-trace") {
    return problem(Kind::kMalformed, file_name, "the first line is not the header of a trace");
  }
  const bool readable =
      count_in(header, "version") == kVersion && count_in(header, "record_bytes") == kRecordBytes;
  if (!readable) {
    return problem(Kind::kMalformed, file_name,
                   fmt::format("the trace has version {} and records of {} bytes; this program "
                               "reads version {} and records of {} bytes",
                               text_in(header, "version"), text_in(header, "record_bytes"),
                               kVersion, kRecordBytes));
  }
  return parse_body(header, content.substr(end + 1));
}

checker::Result<Trace> read_trace(const std::string& path) {
  const auto content = file_content(path);
  if (!content) {
    return checker::Problem{
        .kind = checker::Problem::Kind::kIo, .file = path, .reason = "the trace cannot be read"};
  }
  return parse_trace(*content, path);
}

}  // namespace plumbline::reports
