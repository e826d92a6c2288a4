// etcd's --config-file is refused in one line, or gives flags that exist.

#include <cstddef>
#include <cstdint>
#include <string>

#include "real/plumbd/stores/etcd/config_yaml.h"
#include "real/plumbd/stores/etcd/etcd_settings.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline::process;
  ConfigLines lines;
  const auto flags = parse_etcd_config({reinterpret_cast<const char*>(data), size}, lines);
  if (!flags) {
    PLUMB_ASSERT(flags.error().detail.find('\n') == std::string::npos);
    return 0;
  }
  for (const auto& [flag, value] : *flags)
    PLUMB_ASSERT(find_etcd_setting(flag) != nullptr && value.find('\0') == std::string::npos);
  return 0;
}
