#include "real/plumbd/stores/etcd/config_yaml.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <list>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/base/lower_case.h"
#include "nodes/base/nearest.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/typed_text.h"
#include "nodes/base/utf8.h"
#include "real/plumbd/stores/etcd/etcd_settings.h"

namespace plumbline::process {
namespace {

// Aliases can make a list much longer than its file.
constexpr std::size_t kConfigValueBytesMax = 64 << 10;
// A map can merge itself.
constexpr int kConfigMergesMax = 32;

constexpr char kClientSection[] = "client-transport-security";
constexpr char kPeerSection[] = "peer-transport-security";
constexpr char kSocketSection[] = "socket-options";
constexpr char kDiscoverySection[] = "discovery-config";

Error bad_config(const YAML::Mark& place, std::string problem) {
  std::ranges::replace_if(problem, [](unsigned char c) { return c < ' '; }, '?');
  return {Errc::kInvalid, "line " + std::to_string(place.line + 1) + ": " + problem};
}

// Most keys are the names of their flags.
std::string name_in_section(const std::string& section, const std::string& key) {
  const std::string cert = key.starts_with("allowed-") ? "cert-" : "";
  if (section == kPeerSection && !key.starts_with("peer-")) return "peer-" + cert + key;
  if (section == kClientSection && !cert.empty()) return "client-cert-" + key;
  if (section == kSocketSection) return "socket-" + key;
  return key == "experimental-snapshot-catch-up-entries" ? "snapshot-catchup-entries" : key;
}

Error unknown_key(const YAML::Node& key, const std::string& name) {
  if (name == "ca-file" || name == "peer-ca-file")
    return bad_config(key.Mark(), "etcd no longer has ca-file; write trusted-ca-file");
  std::vector<std::string> names{kClientSection, kPeerSection, kSocketSection};
  for (const EtcdSetting& setting : etcd_settings()) names.emplace_back(setting.name);
  const std::string shown = name.substr(0, 100);
  const std::string nearest = nearest_name(shown, names);
  return bad_config(key.Mark(), "there is no setting " + shown +
                                    (nearest.empty() ? "" : ", did you mean " + nearest + "?"));
}

// A list becomes its items with commas between them.
Result<std::string> text_of_value(const YAML::Node& key, const YAML::Node& value) {
  const auto refuse = [&] {
    return bad_config(key.Mark(), key.Scalar() + " must have a short value or a list of values");
  };
  if (value.IsMap()) return refuse();
  std::string text = value.Scalar();
  for (const YAML::Node& item : value) {
    if (!item.IsScalar() || text.size() > kConfigValueBytesMax) return refuse();
    text += (text.empty() ? "" : ",") + item.Scalar();
  }
  if (text.size() > kConfigValueBytesMax || text.find('\0') != text.npos) return refuse();
  if (!is_utf8(text))
    return bad_config(key.Mark(),
                      key.Scalar() + " is not in UTF-8; save the file in that encoding");
  // People write long lists as blocks of several lines.
  std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
  return text;
}

// Templates write 1e+06, and people write 1_000_000. Nothing if it is no whole number.
std::optional<std::string> digits_of_number(std::string text) {
  std::erase(text, '_');
  if (parse_number<std::uint64_t>(text)) return text;
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || number != std::trunc(number) || std::abs(number) > 1e18)
    return std::nullopt;
  return std::to_string(static_cast<std::int64_t>(number));
}

// The names in the other sections get a prefix, which no other setting has.
bool belongs_in(const std::string& section, const EtcdSetting& setting) {
  if (section == kDiscoverySection) return setting.name.starts_with("discovery");
  return section != kClientSection || setting.reason.starts_with("TLS") || !setting.works();
}

Status add_config_value(const YAML::Node& key, const std::string& section, const YAML::Node& value,
                        bool is_beside_merge, ConfigFlags& flags, ConfigLines& lines) {
  using enum EtcdSetting::Type;
  const std::string name = name_in_section(section, lower_case(key.Scalar()));
  Result<std::string> text = text_of_value(key, value);
  const EtcdSetting* const setting = find_etcd_setting("--" + name);
  if (text && text->empty()) {
    // Templates list all keys. So an empty one takes a value back only in a map with `<<`.
    if (is_beside_merge && setting != nullptr && belongs_in(section, *setting))
      flags.erase(setting->flags().front());
    return {};
  }
  if (setting == nullptr || name == "config-file") return unknown_key(key, name);
  if (!text) return text.error();
  if (!belongs_in(section, *setting))
    return bad_config(key.Mark(), name + " is not part of " + section + "; remove its indentation");
  const std::optional<std::string> digits = digits_of_number(*text);
  if (setting->type == kNumber && !digits)
    return bad_config(key.Mark(), name + " must be a whole number, not " + text->substr(0, 100));
  if (setting->type == kNumber) text = *digits;
  // Go stores a duration as its nanoseconds.
  if (setting->type == kDuration && digits) text = *digits + "ns";
  flags[setting->flags().front()] = *text;
  lines[setting->flags().front()] = key.Mark().line + 1;
  return {};
}

// The maps after `<<`. Of a list the first counts most, so it comes last here.
std::list<YAML::Node> merged_into(const YAML::Node& map) {
  std::list<YAML::Node> merged;
  const YAML::Node named = map["<<"];
  if (!named) return merged;
  if (!named.IsSequence()) return {named};
  for (const YAML::Node& one : named) merged.push_front(one);
  return merged;
}

// As in etcd, the case of a key does not matter, and of two equal keys the last one counts.
Status add_config_section(const YAML::Node& map, const std::string& section, ConfigFlags& flags,
                          ConfigLines& lines, int& merges) {
  if (map.IsNull()) return {};
  if (!map.IsMap()) return bad_config(map.Mark(), "write each setting as NAME: VALUE");
  const std::list<YAML::Node> merged_maps = merged_into(map);
  for (const YAML::Node& merged : merged_maps) {
    if (++merges > kConfigMergesMax)
      return bad_config(map.Mark(), "the file has more than 32 merges; write some of them out");
    if (Status added = add_config_section(merged, section, flags, lines, merges); !added)
      return added;
  }
  bool has_merged = false;
  for (const auto& entry : map) {
    const std::string key = lower_case(entry.first.Scalar());
    if (key == "<<" && std::exchange(has_merged, true))
      return bad_config(entry.first.Mark(), "this is a second <<; write one with a list");
    if (key == "<<") continue;
    const bool is_section = section.empty() && (key == kClientSection || key == kPeerSection ||
                                                key == kSocketSection || key == kDiscoverySection);
    Status added = is_section ? add_config_section(entry.second, key, flags, lines, merges)
                              : add_config_value(entry.first, section, entry.second,
                                                 !merged_maps.empty(), flags, lines);
    if (!added) return added;
  }
  return {};
}

}  // namespace

Result<ConfigFlags> parse_etcd_config(std::string text, ConfigLines& lines) {
  Result<std::string> decoded = decode_typed_text(text);
  if (!decoded) return Error{Errc::kInvalid, "it " + decoded.error().detail};
  text = std::move(*decoded);
  ConfigFlags flags;
  try {
    int merges = 0;
    if (const Status read = add_config_section(YAML::Load(text), "", flags, lines, merges); !read)
      return read.error();
  } catch (const YAML::Exception& error) {
    const bool has_tabs = text.find("\n\t") != text.npos;
    return bad_config(error.mark, "this is no valid YAML: " + error.msg +
                                      (has_tabs ? "; indent with spaces, not tabs" : ""));
  }
  // A member with all defaults would begin an empty store.
  if (flags.empty()) return Error{Errc::kInvalid, "it has no settings; name another file"};
  return flags;
}

}  // namespace plumbline::process
