#pragma once

#include <CLI/CLI.hpp>

#include "real/tls/options.h"

namespace plumbline::process {

// Not the group of etcd's options: these flags are for all kinds of stores.
inline constexpr char kTlsGroup[] = "TLS";

// The flags that all kinds of nodes have. Their names are etcd's.
void add_tls_flags(CLI::App& command, tls::Options& options);
// Lets ETCD_... set the flags of add_tls_flags(), where PLUMBLINE_... is not set.
void accept_etcd_tls_variables(CLI::App& command);

}  // namespace plumbline::process
