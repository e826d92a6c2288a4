#pragma once

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <string>

#include "real/plumbd/stores/etcd/etcd_settings.h"

namespace plumbline::process {

// The group of options that only the MVCC store has.
inline constexpr char kEtcdOptions[] = "Options of etcd (for --store mvcc)";

// Makes `option` one of etcd's, which its variable ETCD_... may set too.
inline CLI::Option* as_in_etcd(CLI::Option* option) {
  // CLI11 has one variable for an option, also if that has two names.
  for (const std::string& name : option->get_lnames()) {
    const std::string variable = etcd_variable_of("--" + name);
    if (option->get_envname().empty() || std::getenv(variable.c_str()) != nullptr)
      option->envname(variable);
  }
  return option->group(kEtcdOptions);
}

}  // namespace plumbline::process
