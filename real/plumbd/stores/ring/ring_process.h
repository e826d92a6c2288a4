#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "real/embed/options.h"
#include "real/plumbd/bootstrap_flags.h"
#include "real/plumbd/console_flags.h"
#include "real/plumbd/exit_code.h"

namespace plumbline::process {

// The flags of `plumbd ring`, as they were typed.
struct RingFlags {
  embed::Options options;          // those that a flag sets as they are
  std::vector<std::string> peers;  // "N=host:port"
  std::string members_file;
  std::uint32_t weight = 1;
  std::string merger = "last-ts";
  std::int64_t timeout_ms = options.revert_timeout.ns / milliseconds(1).ns;
  std::int64_t tombstone_ttl_ms = options.tombstone_ttl.ns / milliseconds(1).ns;
  bool insecure = false;
  bool trace = false;
  std::string plant;
  std::vector<std::string> join_to = {};
  std::optional<std::string> restore = {};
  ConsoleFlags console = {};
  std::optional<std::uint64_t> clients_max = {};
  BootstrapFlags bootstrap = {};
};

void add_flags(CLI::App& command, RingFlags& flags);

// A node of a hash ring as this process, until a signal ends it.
Exit run_ring(const RingFlags& given);

}  // namespace plumbline::process
