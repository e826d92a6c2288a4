#pragma once

#include <CLI/CLI.hpp>
#include <cctype>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/result.h"
#include "nodes/world/streams.h"
#include "real/plumbd/descriptors.h"

// What the flags of all kinds of nodes have in common. Errors are kInvalid, with one line for the
// operator.
namespace plumbline::process {

inline Error invalid(std::string line) { return {Errc::kInvalid, std::move(line)}; }

// "N=host:port"
Result<std::pair<NodeId, Address>> parse_peer(const std::string& text);
// Parses one of `peers` and adds it. `where` tells the operator which words are meant.
Status add_peer(std::map<NodeId, Address>& peers, const std::string& text,
                const std::string& where);
// The values of --peer, one of which must name `self`.
Result<std::map<NodeId, Address>> parse_peers(const std::vector<std::string>& texts, NodeId self);
// Where `self` listens for other nodes: at the value of --listen-peers, or at its address in `book`
// if `text` is empty. Refuses a book in which two nodes have one address.
Result<Address> parse_listen_peers(const std::string& text, const std::map<NodeId, Address>& book,
                                   NodeId self, bool insecure);
Result<Address> parse_listen(const char* flag, const std::string& text, bool insecure);
// Warns of names by which other machines look for this node, but which are loopback addresses here:
// Debian's installer gives them to the machine's own name. The node listens at `addresses`.
void warn_of_hidden_names(const std::map<NodeId, Address>& book, NodeId self,
                          const std::vector<Address>& addresses);
void warn_of_unknown_variables(const CLI::App& app, const char* prefix);
// The text of the file of this flag, without the blanks around it.
Result<std::string> read_secret(const std::string& flag, const std::string& path);
// The secret in the file of --admin-token-file.
Result<std::string> read_token(const std::string& path);
Status select_plant(const std::string& id);

// Adds an option that may be given by the environment too.
inline auto adder(CLI::App& command) {
  return [&command](const char* name, auto& value, const char* what) {
    std::string variable = std::string("PLUMBLINE_") + (name + 2);
    for (char& c : variable) c = c == '-' ? '_' : static_cast<char>(std::toupper(c));
    return command.add_option(name, value, what)->envname(variable);
  };
}

// An empty name, as from a variable that a script has not set, must not count as no flag.
inline CLI::Option* add_file_flag(CLI::App& command, const char* name,
                                  std::optional<std::string>& path, const char* what) {
  return adder(command)(name, path, what)->type_name("FILE")->check([](const std::string& text) {
    return text.empty() ? "a file without a name cannot be read" : "";
  });
}

inline void add_restore_flag(CLI::App& command, std::optional<std::string>& path) {
  add_file_flag(command, "--restore", path,
                "with `plumbd init`, or for a first start: begin a cluster with this file of "
                "`plumbctl backup`");
}

inline constexpr char kMemoryFlag[] = "--memory-mib-max";

inline void add_memory_flag(CLI::App& command, std::optional<std::uint64_t>& mib) {
  adder(command)(kMemoryFlag, mib,
                 "memory for requests and responses; 0: no limit (default: a quarter of the "
                 "machine's or the cgroup's)")
      ->check(CLI::Range(0, 1 << 30));
}

inline void add_clients_flag(CLI::App& command, std::optional<std::uint64_t>& clients) {
  adder(command)(
      "--clients-max", clients,
      "connections of clients at a time (default: what `ulimit -Hn` and the memory allow)")
      ->check(CLI::Range(1, 1 << 30))
      ->check([](const std::string& text) -> std::string {
        const std::uint64_t most = descriptors_for_clients();
        if (parse_number<std::uint64_t>(text) <= most) return {};
        return text + " connections need more file descriptors; this process has " +
               std::to_string(most) + " for clients, so raise `ulimit -Hn` or LimitNOFILE";
      });
}

inline void add_threads_flag(CLI::App& command, std::optional<std::size_t>& threads) {
  adder(command)("--connection-threads", threads,
                 "threads that serve the clients' connections while the node is busy; 0: none "
                 "(default: half of the usable cores, at most 8)")
      ->check(CLI::Range(0, 64));
}

inline void add_local_locks(CLI::App& command, bool& allow) {
  command.add_flag("--allow-local-locks", allow,
                   "use a data directory on a shared file system that does not show locks to other "
                   "machines; no other machine may use the directory");
}

}  // namespace plumbline::process
