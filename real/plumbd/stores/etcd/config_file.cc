// With a config file, etcd ignores all flags and variables. So a machine may have stale ones, such
// as ETCD_FORCE_NEW_CLUSTER, which must not take effect here. But an operator who passes
// --client-cert-auth must not get an open port either. Hence the file wins, and a setting about
// data, members or security that only a flag or a variable has stops the start.

#include "real/plumbd/stores/etcd/config_file.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <set>

#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/etcd/config_yaml.h"
#include "real/plumbd/stores/etcd/etcd_settings.h"

namespace plumbline::process {
namespace {

constexpr std::size_t kConfigBytesMax = 256 << 10;

struct GivenSetting {
  const EtcdSetting* setting;
  std::string source;  // a flag or a variable
  std::string value;
  std::vector<std::size_t> words = {};  // their indexes
};

// Variables come first, because flags override them.
std::vector<GivenSetting> find_given_settings(const std::vector<std::string>& words) {
  std::vector<GivenSetting> given;
  for (const EtcdSetting& setting : etcd_settings()) {
    for (const std::string& flag : setting.flags()) {
      const std::string variable = etcd_variable_of(flag);
      const char* const value = std::getenv(variable.c_str());
      if (value != nullptr && *value != '\0') given.push_back({&setting, variable, value});
    }
  }
  for (std::size_t at = 0; at < words.size(); ++at) {
    const std::size_t equals = words[at].find('=');
    const std::string flag = (words[at].starts_with("--") ? "" : "-") + words[at].substr(0, equals);
    GivenSetting one{find_etcd_setting(flag), flag, "true", {at}};
    if (one.setting == nullptr) continue;
    if (equals != std::string::npos) {
      one.value = words[at].substr(equals + 1);
    } else if (one.setting->type != EtcdSetting::Type::kSwitch) {
      one.words.push_back(++at);
      one.value = at < words.size() ? words[at] : "";
    }
    given.push_back(one);
  }
  return given;
}

Result<ConfigFlags> read_config(const std::string& path, ConfigLines& lines) {
  std::ifstream file(path, std::ios::binary);
  std::string text(kConfigBytesMax + 1, '\0');
  file.read(text.data(), std::ssize(text));
  if (file) return invalid("it has more than 256 KiB; name etcd's file of settings");
  if (!file.eof()) return invalid(std::string("it cannot be read: ") + std::strerror(errno));
  return parse_etcd_config(text.substr(0, static_cast<std::size_t>(file.gcount())), lines);
}

}  // namespace

Result<ConfiguredWords> apply_config_file(const std::vector<std::string>& words) {
  const std::vector<GivenSetting> given = find_given_settings(words);
  const auto file = std::find_if(given.rbegin(), given.rend(), [](const GivenSetting& one) {
    return one.setting->name == "config-file";
  });
  if (file == given.rend() || file->value.empty()) return ConfiguredWords{words, {}};
  const std::string origin = file->source + " " + file->value;
  ConfigLines lines;
  const Result<ConfigFlags> config = read_config(file->value, lines);
  if (!config) return invalid(origin + ": " + config.error().detail);
  ConfiguredWords result;
  std::set<std::size_t> dropped;
  for (const GivenSetting& one : given) {
    const auto in_file = config->find(one.setting->flags().front());
    if (in_file != config->end()) {
      if (in_file->second != one.value) result.overridden.push_back(one.source);
      dropped.insert(one.words.begin(), one.words.end());
    } else if (one.setting->use == EtcdSetting::Use::kDecides && !one.value.empty()) {
      return invalid(one.source + " is set, but etcd would ignore it beside " + origin +
                     "; move the setting into that file, or remove it");
    }
  }
  for (std::size_t at = 0; at < words.size(); ++at) {
    if (!dropped.contains(at)) result.words.push_back(words[at]);
  }
  for (const auto& [flag, value] : *config) {
    result.words.emplace_back(flag + "=").append(value);
    result.origins[flag] = "line " + std::to_string(lines[flag]) + " of " + file->value;
  }
  return result;
}

}  // namespace plumbline::process
