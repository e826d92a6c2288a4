#include "real/harness/server/server_file.h"

#include <filesystem>

#include "real/asio/typed_file.h"
#include "real/harness/hosts/network_scripts.h"
#include "real/harness/launch_command.h"
#include "scenarios/system/system.h"

namespace plumbline::harness {
namespace {

// Linux allows 128 KiB for one argument, and quoting may make the text four times as long.
constexpr std::size_t kServerFileBytesMax = 24 << 10;

Status try_commands(const ServerFile& file, const std::string& commands) {
  const NodeId node(1);
  std::string script = ServerFile::kShell;
  for (const std::string& word : file.arguments({{node, {host_address(node)}}}, node, commands))
    script += " " + quote_for_shell(word);
  // Commands outside of the functions must not reach the network of the machine.
  const auto trial = Namespaces::open(Namespaces::Network::kOwn);
  return trial ? run_script(script, (*trial)->descriptor()) : trial.error();
}

bool has_function(const ServerFile& file, const std::string& name) {
  return try_commands(file, "[ \"$(command -v " + name + ")\" = " + name + " ]").ok();
}

}  // namespace

Result<ServerFile> ServerFile::read(const std::string& path) {
  const auto lines = real::read_typed_file(path);
  if (!lines) return lines.error();
  ServerFile file;
  file.path_ = std::filesystem::absolute(path).string();
  for (const std::string& line : *lines) file.text_ += line + "\n";
  if (file.text_.size() > kServerFileBytesMax)
    return Error{Errc::kInvalid, path + " has more than 24 KiB; move its client to another file"};
  if (const Status ran = try_commands(file, "true"); !ran)
    return Error{Errc::kInvalid, path + " is no script of sh: " + ran.error().detail};
  std::string missing;
  for (const char* const name : {"start", "ready", "client"}) {
    if (!has_function(file, name)) missing.append(" ").append(name).append("()");
  }
  if (!missing.empty()) return Error{Errc::kInvalid, path + " must define" + missing};
  file.knows_leader_ = has_function(file, "leader");
  return file;
}

// The variables are in the first line, so that the shell's messages have the lines of the file.
std::vector<std::string> ServerFile::arguments(const std::vector<scenarios::Server>& servers,
                                               NodeId node, const std::string& commands) const {
  std::string hosts;
  for (const scenarios::Server& server : servers)
    hosts.append(hosts.empty() ? "" : " ").append(server.address.host);
  const std::string variables =
      "export NODE=" + std::to_string(node.value) +
      " HOST=" + scenarios::address_of(node, servers).host + " HOSTS=" + quote_for_shell(hosts) +
      " HERE=" + quote_for_shell(std::filesystem::path(path_).parent_path());
  return {"-ec", variables + "; setup() { :; }; " + text_ + commands, path_};
}

Result<std::unique_ptr<ProcessTree>> ProcessTree::start(ChildOptions options) {
  auto namespaces = Namespaces::open(Namespaces::Network::kShared);
  if (!namespaces) return namespaces.error();
  options.namespaces = (*namespaces)->descriptor();
  auto root = ChildProcess::start(options);
  if (!root) return root.error();
  return std::make_unique<ProcessTree>(ProcessTree{std::move(*namespaces), std::move(*root)});
}

}  // namespace plumbline::harness
