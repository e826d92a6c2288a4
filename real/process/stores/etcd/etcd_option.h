#pragma once

#include <CLI/CLI.hpp>
#include <cctype>
#include <string>

namespace plumbline::process {

// The group of options that imply --store mvcc.
inline constexpr char kEtcdOptions[] = "Options of etcd (they imply --store mvcc)";

// Makes `option` one of etcd's, which its variable ETCD_... may set too.
inline CLI::Option* as_in_etcd(CLI::Option* option) {
  std::string variable = "ETCD_" + option->get_lnames().front();
  for (char& c : variable) c = c == '-' ? '_' : static_cast<char>(std::toupper(c));
  return option->envname(variable)->group(kEtcdOptions);
}

}  // namespace plumbline::process
