#pragma once

#include <memory>
#include <optional>
#include <string>

#include "nodes/service/salvage/report.h"
#include "real/asio/cipher.h"
#include "real/plumbd/command_line.h"
#include "real/plumbd/driver.h"

namespace plumbline::process {

// A row of stores/table.cc: all that plumbd knows about one kind of store. A Raft store needs
// `name`, `add_command` and `make_driver`. Each other field may keep its default.
struct StoreKind {
  const char* name;  // as the data directory stores it: at most 15 letters

  // --- The command line ---
  // Its part of the help of `plumbd replica --store`, if that flag offers this kind.
  const char* store_flag_help = nullptr;
  void (*add_command)(CommandLine&) = nullptr;
  // When plumbd is started under the name `alias`, it calls `run_alias` and reads no flags.
  const char* alias = nullptr;
  Exit (*run_alias)(int argc) = nullptr;
  const char* default_listen = "127.0.0.1:8001";

  // --- A member of a Raft group, in the order of run_replica() ---
  bool calls_servers = false;  // other than its peers, with TLS
  // For a public address with TLS whose clients need no certificate: turns the store's own
  // protection on, or returns what the operator must do instead.
  std::optional<std::string> (*protect_clients)(ReplicaSettings&) = nullptr;
  // What a change of the members needs, if each node has it.
  std::string (*admin_secret)(const ReplicaSettings&) = nullptr;
  // Completes the settings before the data directory is opened. The ciphers are those for peers.
  Status (*complete)(ReplicaSettings&, const std::shared_ptr<real::Ciphers>&) = nullptr;
  std::unique_ptr<Driver> (*make_driver)(const Host&) = nullptr;
  // Fills an empty directory from the backup of the settings. Returns the end of the line "has
  // restored the backup ...".
  Result<std::string> (*restore)(World&, const ReplicaSettings&) = nullptr;

  // --- `plumbd inspect` and `plumbd recover` ---
  salvage::Engine engine = {};
  // Reports the files that the store keeps beside store/. Returns the command that starts the node
  // if these files decide it, otherwise "". It is called for a directory of any kind, because a
  // damaged one may not show its kind.
  std::string (*inspect_files)(const std::string& data, salvage::Report&) = nullptr;
  // The end of the usual command that starts a recovered node.
  const char* more_start_flags = "";
  // For a store without a Raft log: what replaces the survey, and why `recover` refuses it.
  Status (*inspect)(Yield&, World&, salvage::Report&) = nullptr;
  const char* recovery_refusal = nullptr;
  // All that `recover --from-aside` does for such a store. Returns the text for the operator.
  Result<std::string> (*take_back)(Disk&) = nullptr;
};

}  // namespace plumbline::process
