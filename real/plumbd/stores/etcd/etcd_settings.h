#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// What plumbd does with each setting of etcd 3.4 to 3.7. A test makes the manual's list from this.
namespace plumbline::process {

struct EtcdSetting {
  enum class Use : std::uint8_t {
    kDecides,  // it works, and decides about data, members or security
    kTunes,    // it works
    kIgnored,
    kRefused,
  };
  enum class Type : std::uint8_t { kText, kSwitch, kDuration, kGate, kNumber };

  std::string_view name;  // of the flag without its dashes, or of a feature gate
  Type type = Type::kText;
  bool was_experimental = false;   // the name may begin with "experimental-"
  std::string_view harmless = {};  // a value that is not refused
  Use use = Use::kDecides;
  std::string_view reason = {};  // why it is ignored or refused; otherwise its subject

  bool works() const { return use == Use::kDecides || use == Use::kTunes; }
  // With their dashes.
  std::vector<std::string> flags() const;
};

// Those with one reason are neighbours.
const std::vector<EtcdSetting>& etcd_settings();
// By any of its flags. nullptr if there is none.
const EtcdSetting* find_etcd_setting(std::string_view flag);
// "ETCD_DATA_DIR" for "--data-dir".
std::string etcd_variable_of(std::string_view flag);

}  // namespace plumbline::process
