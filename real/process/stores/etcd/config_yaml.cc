#include "real/process/stores/etcd/config_yaml.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "nodes/base/lower_case.h"
#include "nodes/base/nearest.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/utf8.h"
#include "real/process/stores/etcd/etcd_settings.h"

namespace plumbline::process {
namespace {

// Aliases can make a list much longer than its file.
constexpr std::size_t kConfigValueBytesMax = 64 << 10;

constexpr char kClientSection[] = "client-transport-security";
constexpr char kPeerSection[] = "peer-transport-security";
constexpr char kSocketSection[] = "socket-options";
constexpr char kDiscoverySection[] = "discovery-config";

Error bad_config(const YAML::Mark& place, std::string problem) {
  std::ranges::replace_if(
      problem, [](unsigned char c) { return c < ' '; }, '?');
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

Status add_config_value(const YAML::Node& key, const std::string& name, const YAML::Node& value,
                        ConfigFlags& flags) {
  const Result<std::string> text = text_of_value(key, value);
  if (text && text->empty()) return {};
  const EtcdSetting* const setting = find_etcd_setting("--" + name);
  if (setting == nullptr || name == "config-file") return unknown_key(key, name);
  if (!text) return text.error();
  // Go stores a duration as its nanoseconds.
  const bool is_in_nanoseconds =
      setting->type == EtcdSetting::Type::kDuration && parse_number<std::uint64_t>(*text);
  flags[setting->flags().front()] = *text + (is_in_nanoseconds ? "ns" : "");
  return {};
}

// As in etcd, the case of a key does not matter, and of two equal keys the last one counts.
Status add_config_section(const YAML::Node& map, const std::string& section, ConfigFlags& flags) {
  if (map.IsNull()) return {};
  if (!map.IsMap()) return bad_config(map.Mark(), "write each setting as NAME: VALUE");
  for (const auto& entry : map) {
    const std::string key = lower_case(entry.first.Scalar());
    const bool is_section = section.empty() && (key == kClientSection || key == kPeerSection ||
                                                key == kSocketSection || key == kDiscoverySection);
    Status added = is_section ? add_config_section(entry.second, key, flags)
                              : add_config_value(entry.first, name_in_section(section, key),
                                                 entry.second, flags);
    if (!added) return added;
  }
  return {};
}

}  // namespace

Result<ConfigFlags> parse_etcd_config(std::string text) {
  // yaml-cpp knows UTF-16 and CR LF, but no line that ends with CR alone.
  if (text.find('\n') == text.npos) std::ranges::replace(text, '\r', '\n');
  ConfigFlags flags;
  try {
    if (const Status read = add_config_section(YAML::Load(text), "", flags); !read)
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
