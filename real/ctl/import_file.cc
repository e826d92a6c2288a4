#include "real/ctl/import_file.h"

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <map>
#include <set>

#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/typed_text.h"
#include "real/ctl/text.h"

namespace plumbline::ctl {
namespace {

[[noreturn]] void refuse_line(std::size_t number, const std::string& why) {
  throw Failure{Outcome::kUsage,
                "line " + std::to_string(number) + ": " + why + "; nothing was imported"};
}

// The opposite of add_bytes().
Bytes bytes_of_line(const nlohmann::json& object, const std::string& name, std::size_t number) {
  const bool is_hex = object.contains(name + "_hex");
  if (is_hex == object.contains(name))
    refuse_line(number, "write " + name + " or " + name + "_hex");
  if (!is_hex) return object[name].get<std::string>();
  const std::optional<Bytes> bytes = from_hex(object[name + "_hex"].get<std::string>());
  if (!bytes) refuse_line(number, name + "_hex needs two hexadecimal digits for each byte");
  return *bytes;
}

ImportLine parse_line(const nlohmann::json& object, std::size_t number) {
  static const std::set<std::string> kStrings{"key", "key_hex", "value", "value_hex", "type"};
  if (!object.is_object()) {
    refuse_line(number, R"(expected one JSON object in UTF-8, as {"key": "a", "value": "1"})");
  }
  for (auto one = object.begin(); one != object.end(); ++one) {
    if (one.key() == "ttl") {
      if (!one->is_number_unsigned()) refuse_line(number, "ttl must be a whole number of seconds");
    } else if (!kStrings.contains(one.key())) {
      refuse_line(number,
                  "unexpected member " + printable(one.key()) + "; use key, value, type, ttl");
    } else if (!one->is_string()) {
      refuse_line(number, one.key() + " must be a JSON string, in quotes");
    }
  }
  ImportLine line{number,
                  bytes_of_line(object, "key", number),
                  bytes_of_line(object, "value", number),
                  {.type = object.value("type", ""), .ttl = object.value("ttl", std::int64_t{0})}};
  if (line.key.empty()) refuse_line(number, "the key is empty");
  return line;
}

std::string read_whole(const std::string& path) {
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  std::istream& input = path == "-" ? std::cin : file;
  std::string text;
  for (std::string line; std::getline(input, line);) text.append(line).push_back('\n');
  if (input.eof()) return text;
  throw Failure{Outcome::kUsage, path + " cannot be read: " + std::strerror(errno)};
}

// The list that a controller sends for a namespace. Its elements count as lines.
std::vector<ImportLine> parse_array(nlohmann::json& array) {
  std::vector<ImportLine> lines;
  for (nlohmann::json& entry : array) {
    const bool is_listed = entry.is_object() && entry.erase("namespace") != 0;
    for (const char* const name : {"updatedAt", "revision"}) {
      if (is_listed) entry.erase(name);
    }
    ImportLine& line = lines.emplace_back(parse_line(entry, lines.size() + 1));
    if (!is_listed || line.options.type != "bytes") continue;
    const std::optional<Bytes> decoded = decode_base64(line.value);
    if (!decoded)
      refuse_line(line.number, "a controller lists a value of the type bytes in Base64");
    line.value = *decoded;
  }
  return lines;
}

// Unlike ordered_json, this type of JSON copies no member, so deep nesting cannot exhaust the
// stack.
std::vector<ImportLine> parse_lines(const std::string& text) {
  if (nlohmann::json whole = parse_json_text(text); whole.is_array()) return parse_array(whole);
  const auto typed = split_typed_lines(text);
  if (!typed) refuse_line(1, "the file " + typed.error().detail);
  std::vector<ImportLine> lines;
  for (std::size_t number = 1; number <= typed->size(); ++number) {
    const BytesView line = trimmed((*typed)[number - 1]);
    if (!line.empty()) lines.push_back(parse_line(parse_json_text(line), number));
  }
  return lines;
}

}  // namespace

std::vector<ImportLine> read_import_file(const std::string& path) {
  std::vector<ImportLine> lines = parse_lines(read_whole(path));
  std::map<BytesView, std::size_t> numbers;  // of the line of each key
  for (const ImportLine& line : lines) {
    const auto [first, is_new] = numbers.emplace(line.key, line.number);
    if (!is_new)
      refuse_line(line.number, "line " + std::to_string(first->second) + " has the same key");
  }
  return lines;
}

}  // namespace plumbline::ctl
