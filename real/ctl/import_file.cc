#include "real/ctl/import_file.h"

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <map>
#include <set>

#include "nodes/base/json/json.h"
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

ImportLine parse_line(const std::string& text, std::size_t number) {
  static const std::set<std::string> kStrings{"key", "key_hex", "value", "value_hex", "type"};
  // Unlike ordered_json, this type copies no member, so deep nesting cannot exhaust the stack.
  const auto object = parse_json_text(text);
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

}  // namespace

std::vector<ImportLine> read_import_file(const std::string& path) {
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  std::istream& input = path == "-" ? std::cin : file;
  std::vector<ImportLine> lines;
  std::map<Bytes, std::size_t> numbers;  // of the line of each key
  std::string text;
  for (std::size_t number = 1; std::getline(input, text); ++number) {
    if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
      refuse_line(number, "the file is UTF-16; save it as UTF-8");
    }
    if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
    if (text.find_first_not_of(" \t\r") == text.npos) continue;
    lines.push_back(parse_line(text, number));
    const auto [first, is_new] = numbers.emplace(lines.back().key, number);
    if (!is_new) refuse_line(number, "line " + std::to_string(first->second) + " has the same key");
  }
  if (!input.eof())
    throw Failure{Outcome::kUsage, path + " cannot be read: " + std::strerror(errno)};
  return lines;
}

}  // namespace plumbline::ctl
