#include "real/plumbd/stores/etcd/unused_flags.h"

#include <cstdlib>

#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/etcd/etcd_option.h"
#include "real/plumbd/stores/etcd/etcd_settings.h"

namespace plumbline::process {

void add_unused_flags(CLI::App& command) {
  for (const EtcdSetting& setting : etcd_settings()) {
    if (setting.works()) continue;
    const std::string what =
        setting.use == EtcdSetting::Use::kIgnored ? "accepted without effect" : "refused";
    for (const std::string& flag : setting.flags()) {
      as_in_etcd(setting.type == EtcdSetting::Type::kSwitch ? command.add_flag(flag, what)
                                                            : command.add_option(flag, what));
    }
  }
}

Result<std::vector<std::string>> find_unused_flags(const CLI::App& command) {
  std::vector<std::string> given;
  for (const EtcdSetting& setting : etcd_settings()) {
    for (const std::string& flag : setting.flags()) {
      if (setting.works() || command.count(flag) == 0) continue;
      given.push_back(flag);
      const std::string value = command.get_option(flag)->results().back();
      if (setting.use == EtcdSetting::Use::kIgnored || value.empty() || value == setting.harmless)
        continue;
      const std::string variable = etcd_variable_of(flag);
      std::string line = std::getenv(variable.c_str()) == nullptr ? flag : variable;
      return invalid(line.append(" " + value + " is not supported: ").append(setting.reason));
    }
  }
  return given;
}

}  // namespace plumbline::process
