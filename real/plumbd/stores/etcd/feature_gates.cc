#include "real/plumbd/stores/etcd/feature_gates.h"

#include <map>

#include "nodes/base/lower_case.h"
#include "nodes/base/nearest.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/etcd/etcd_settings.h"

namespace plumbline::process {
namespace {

Result<const EtcdSetting*> find_gate(const std::string& name) {
  std::vector<std::string> names;
  for (const EtcdSetting& setting : etcd_settings()) {
    if (setting.type != EtcdSetting::Type::kGate) continue;
    if (setting.name == name) return &setting;
    names.emplace_back(setting.name);
  }
  const std::string nearest = nearest_name(name, names);
  return invalid("--feature-gates: there is no gate " + name +
                 (nearest.empty() ? "; remove it" : ", did you mean " + nearest + "?"));
}

}  // namespace

Result<std::vector<std::string>> apply_feature_gates(MaintenanceFlags& flags) {
  std::vector<std::string> ignored;
  std::map<std::string, bool> gates;
  for (std::string item : flags.feature_gates) {
    std::erase(item, ' ');
    if (item.empty()) continue;
    const std::string name = item.substr(0, item.find('='));
    const Result<const EtcdSetting*> gate = find_gate(name);
    if (!gate) return gate.error();
    const std::string value = lower_case(item.substr(name.size()));
    gates[name] = value == "=true" || value == "=t" || value == "=1";
    if (!gates[name] && value != "=false" && value != "=f" && value != "=0")
      return invalid("--feature-gates " + item + ": write it as NAME=true or NAME=false");
    if (!(*gate)->works()) ignored.push_back("--feature-gates=" + item);
  }
  const auto follow = [&](const char* name, bool& flag) {
    flag = gates.contains(name) ? gates[name] : flag || gates["AllAlpha"];
  };
  follow("InitialCorruptCheck", flags.initial_corrupt_check);
  follow("CompactHashCheck", flags.compact_hash_check);
  return ignored;
}

}  // namespace plumbline::process
