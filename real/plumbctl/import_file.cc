#include "real/plumbctl/import_file.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <map>
#include <set>

#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/typed_text.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {
namespace {

[[noreturn]] void refuse_import(const std::string& place, const std::string& why) {
  throw Failure{Outcome::kUsage, place + ": " + printable(why) + "; nothing was imported"};
}

// The opposite of add_bytes().
Bytes bytes_of_line(const nlohmann::json& object, const std::string& name,
                    const std::string& place) {
  const bool is_hex = object.contains(name + "_hex");
  if (is_hex == object.contains(name))
    refuse_import(place, "write " + name + " or " + name + "_hex");
  if (!is_hex) return object[name].get<std::string>();
  const std::optional<Bytes> bytes = from_hex(object[name + "_hex"].get<std::string>());
  if (!bytes) refuse_import(place, name + "_hex needs two hexadecimal digits for each byte");
  return *bytes;
}

// `line` has only its place yet.
ImportLine parse_record(nlohmann::json& object, ImportLine line) {
  static const std::set<std::string> kStrings{"key", "key_hex", "value", "value_hex", "type"};
  static const std::set<std::string> kNumbers{"ttl", "ttlMs", "revision"};
  const std::string place = line.place();
  if (!object.is_object())
    refuse_import(place, R"(expected a JSON object, as {"key": "a", "value": "1"})");
  const bool is_of_controller =
      (object.erase("updatedAt") != 0 || line.is_element) && object.erase("namespace") != 0;
  for (auto one = object.begin(); one != object.end(); ++one) {
    if (kNumbers.contains(one.key())) {
      if (!one->is_number_unsigned() || one->get<std::int64_t>() < 0)
        refuse_import(place, one.key() + " must be a whole number");
    } else if (!kStrings.contains(one.key())) {
      refuse_import(place, "unexpected member " + one.key() + "; use key, value, type, ttl");
    } else if (!one->is_string()) {
      refuse_import(place, one.key() + " must be a JSON string, in quotes");
    }
  }
  line.key = bytes_of_line(object, "key", place);
  line.value = bytes_of_line(object, "value", place);
  const auto ttl =
      static_cast<std::int64_t>((object.value("ttlMs", std::uint64_t{0}) + 999) / 1000);
  line.options = {.type = object.value("type", ""), .ttl = object.value("ttl", ttl)};
  if (line.key.empty()) refuse_import(place, "the key is empty");
  if (!is_of_controller || line.options.type != "bytes") return line;
  const std::optional<Bytes> decoded = decode_base64(line.value);
  if (!decoded) refuse_import(place, "a controller lists a value of the type bytes in Base64");
  line.value = *decoded;
  return line;
}

std::string read_whole(const std::string& path) {
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  std::istream& input = path == "-" ? std::cin : file;
  std::string text;
  for (char chunk[64 << 10]; input.read(chunk, sizeof chunk).gcount() > 0;)
    text.append(chunk, static_cast<std::size_t>(input.gcount()));
  if (input.eof()) return text;
  throw Failure{Outcome::kUsage, path + " cannot be read: " + std::strerror(errno)};
}

// `text` is valid JSON that begins in line `number`. Unlike ordered_json, this type of JSON copies
// no member, so deep nesting cannot exhaust the stack.
void add_records(BytesView text, std::size_t number, std::vector<ImportLine>& lines) {
  using Event = nlohmann::json::parse_event_t;
  const bool is_list = text.starts_with('[');
  ImportLine next{.number = is_list ? 1 : number, .is_element = is_list};
  std::set<std::string> members;
  parse_json_or_throw(text, [&](int depth, Event event, nlohmann::json& parsed) {
    if (is_list) --depth;
    if (depth == 1 && event == Event::key && !members.insert(parsed.get<std::string>()).second)
      refuse_import(next.place(), parsed.get<std::string>() + " appears twice; remove one");
    if (depth != 0 || event == Event::object_start) return true;
    lines.push_back(parse_record(parsed, next));
    ++next.number;
    members.clear();
    return false;
  });
}

// The library's message has the place, the reason, and the last token, which may be long.
std::string reason_of_parser(const std::string& message) {
  if (message.find("ill-formed UTF-8") != std::string::npos)
    return "the text is not in UTF-8; save the file in that encoding";
  const std::size_t begin = message.find(" - ") + 3;
  return "this is no valid JSON: " + message.substr(begin, message.find("; last read") - begin);
}

// The lines of the JSON value with which `text` begins, in line `number`. It may be indented.
BytesView first_value_in(BytesView text, std::size_t number) {
  // Twice as many bytes each time, because a parse costs as much as its whole text.
  for (std::size_t least = 0;; least = 2 * least + 256) {
    const BytesView part = text.substr(0, text.find('\n', least));
    if (is_json_text(trimmed(part))) return part;
    try {
      parse_json_or_throw(part);
    } catch (const nlohmann::json::parse_error& error) {
      if (error.byte > part.size() && part.size() < text.size()) continue;
      const BytesView before = part.substr(0, part.substr(0, error.byte - 1).rfind('\n') + 1);
      if (is_json_text(before)) return before.substr(0, before.size() - 1);
      refuse_import("line " + std::to_string(number + std::ranges::count(before, '\n')) +
                        ", column " + std::to_string(error.byte - before.size()),
                    reason_of_parser(error.what()));
    } catch (const nlohmann::json::out_of_range&) {
      refuse_import("line " + std::to_string(number), "a number is too large");
    }
  }
}

// With LF between the lines, and without byte-order marks.
std::string plain_text_of(const std::string& file) {
  if (file.starts_with("\x1f\x8b")) refuse_import("line 1", "the file is in gzip; unpack it");
  const auto lines = split_typed_lines(file);
  if (!lines) refuse_import("line 1", "the file " + lines.error().detail);
  std::string text;
  for (std::size_t number = 1; number <= lines->size(); ++number) {
    const std::string& line = (*lines)[number - 1];
    if (line.find('\0') != std::string::npos)
      refuse_import("line " + std::to_string(number), "it has zero bytes, so the file is damaged");
    text.append(number == 1 ? "" : "\n").append(line);
  }
  return text;
}

std::vector<ImportLine> parse_lines(BytesView text) {
  std::vector<ImportLine> lines;
  for (std::size_t number = 1; !text.empty(); ++number) {
    BytesView taken = text.substr(0, text.find('\n'));
    if (!trimmed(taken).empty()) {
      taken = first_value_in(text, number);
      add_records(trimmed(taken), number, lines);
      number += std::ranges::count(taken, '\n');
    }
    text.remove_prefix(std::min(taken.size() + 1, text.size()));
  }
  return lines;
}

}  // namespace

std::vector<ImportLine> read_import_file(const std::string& path) {
  return parse_import_file(read_whole(path));
}

std::vector<ImportLine> parse_import_file(const std::string& content) {
  const std::string text = plain_text_of(content);
  std::vector<ImportLine> lines = parse_lines(text);
  std::map<BytesView, const ImportLine*> by_key;
  for (const ImportLine& line : lines) {
    const auto [first, is_new] = by_key.emplace(line.key, &line);
    if (!is_new) refuse_import(line.place(), first->second->place() + " has the same key");
  }
  return lines;
}

}  // namespace plumbline::ctl
