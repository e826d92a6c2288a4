#include "scenarios/subjects/script/server_file.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <sstream>
#include <string_view>

#include "nodes/base/parse_number.h"
#include "real/asio/typed_file.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/processes/launch/network_scripts.h"
#include "scenarios/subjects/script/own_workload.h"
#include "scenarios/system/system.h"
#include "scenarios/workload/timetable.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::harness {
namespace {

// Linux allows 128 KiB for one argument, and quoting may make the text four times as long.
constexpr std::size_t kServerFileBytesMax = 24 << 10;

// The names in a script that directly follow `prefix`.
std::set<std::string> names_after(const std::string& prefix, const std::string& text) {
  std::set<std::string> names;
  for (auto at = text.find(prefix); at != std::string::npos; at = text.find(prefix, at + 1)) {
    const auto begin = text.begin() + static_cast<std::ptrdiff_t>(at + prefix.size());
    names.emplace(begin, std::find_if(begin, text.end(), [](unsigned char letter) {
                    return std::isalnum(letter) == 0 && letter != '_';
                  }));
  }
  names.erase("");
  return names;
}

// A node of NODE_NAMES may have its own version of these, such as start_db.
constexpr std::array kFunctionsOfNodes = {"setup", "start", "ready", "leader"};

constexpr const char* kCommandsOfNode = "TEST_COMMANDS_";

// As it stands in the names of functions and variables.
std::string as_identifier(std::string name) {
  std::ranges::replace_if(name, [](char c) { return c == '-' || c == '.'; }, '_');
  return name;
}

Status place_test_commands(const std::map<std::string, std::string>& values,
                           Declarations& declared) {
  for (const auto& [variable, folder] : values) {
    if (!variable.starts_with(kCommandsOfNode) || folder.empty()) continue;
    const std::string name = variable.substr(std::string_view(kCommandsOfNode).size());
    const auto& names = declared.node_names;
    const auto named = std::ranges::find(names, name, as_identifier);
    const std::uint32_t node =
        named != names.end()    ? static_cast<std::uint32_t>(named - names.begin() + 1)
        : name.starts_with('n') ? parse_number<std::uint32_t>(name.substr(1)).value_or(0)
                                : 0;
    if (node == 0)
      return Error{Errc::kInvalid, "sets " + variable + ", but has no node " + name +
                                       "; use a name of NODE_NAMES, or one such as n1"};
    declared.test_commands[NodeId(node)] = folder;
  }
  return {};
}

// Scripts are older than some of the functions that Plumbline calls, and may use their names.
bool calls_function(const std::string& text, const std::string& name) {
  return Pattern::compile("^([^#]*([;{&|!`]|\\$\\(|\\<(if|then|else|do|while|until) ))?[ \t]*" +
                          name + "([;&|)`]|[ \t]*$|[ \t]+[^ \t(=])")
      ->is_in(text);
}

void replace_each(std::string& text, const std::string& part, const std::string& by) {
  for (std::size_t at = 0; (at = text.find(part, at)) != std::string::npos; at += by.size())
    text.replace(at, part.size(), by);
}

// Commands outside of the functions must not reach the network of the machine.
Result<std::string> run_on_machine(const std::string& commands) {
  std::string folder = "/tmp/plumbline-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) return system_failure("cannot create " + folder);
  const Status done = run_offline("TMPDIR=" + folder + "; exec >$TMPDIR/output; " + commands);
  std::string output = inputs::bytes_of_file(folder + "/output");
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  if (!done) return done.error();
  return output;
}

}  // namespace

// Only the shell knows what a script defines. It prints a folder that stands for those of a host,
// the functions and each variable, with a zero byte between them.
Status ServerFile::inspect(const Reading& reading) {
  std::string names = "ready client leader generate generate_final check";
  if (!reading.has_targets) names += " start setup_cluster add_member remove_member";
  for (const std::string& name : names_after("fault_", text_))
    names += " fault_" + name + " cure_" + name;
  for (const std::string function : kFunctionsOfNodes) {
    for (const std::string& name : names_after(function + "_", text_)) {
      if (name != "cluster") names.append(" ").append(function).append("_").append(name);
    }
  }
  std::string commands = "exec >&7; for name in " + names + R"sh(; do
  [ "$(command -v $name)" != $name ] || echo $name
done; printf '\0%s')sh";
  for (const std::string& name : Declarations::variables()) commands += " \"${" + name + ":-}\"";
  for (const std::string& name : variables_of_nodes()) commands += " \"${" + name + ":-}\"";
  std::string script = R"(top=${TMPDIR:-/tmp}/inspection; mkdir -p $top/tmp; printf '%s\0' $top
TMPDIR=$top/tmp DATA=$top/data 7>&1 >&2 )" +
                       std::string(kShell);
  const NodeId node(1);
  for (const std::string& word : arguments({{node, {host_address(node)}}}, node, commands))
    script += " " + quote_for_shell(word);
  const Result<std::string> output = reading.run ? reading.run(script) : run_on_machine(script);
  is_inspected_ = true;
  if (output) return read_inspection(*output);
  if (output.error().code == Errc::kUnsupported) return output.error();
  return Error{Errc::kInvalid,
               "is no script of " + interpreter_.name + ": " + output.error().detail};
}

Status ServerFile::read_inspection(const std::string& output) {
  std::istringstream parts(output);
  const auto next = [&] {
    std::string part;
    std::getline(parts, part, '\0');
    return part;
  };
  const std::string folder = next();
  std::istringstream functions(next());
  functions_ = {std::istream_iterator<std::string>(functions), {}};
  for (const std::string name : {"generate", "check"}) {
    if (calls_function(text_, name) && functions_.erase(name) > 0) helpers_.push_back(name);
  }
  for (const std::string& name : Declarations::variables()) {
    std::string value = next();
    replace_each(value, folder + "/data/", "");
    replace_each(value, folder + "/tmp", "$TMPDIR");
    if (Status good = declared_.set(name, value); !good) return good;
  }
  std::map<std::string, std::string> values;
  for (const std::string& name : variables_of_nodes()) values[name] = next();
  if (Status placed = place_test_commands(values, declared_); !placed) return placed;
  return name_nodes(values);
}

std::vector<std::string> ServerFile::variables_of_nodes() const {
  std::vector<std::string> variables;
  for (const std::string prefix : {"IMAGE_", "ADDRESS_", kCommandsOfNode}) {
    for (const std::string& name : names_after(prefix, text_)) variables.push_back(prefix + name);
  }
  return variables;
}

Status ServerFile::name_nodes(const std::map<std::string, std::string>& values) {
  for (const std::string& name : declared_.node_names) {
    const auto value_of = [&](const std::string& prefix) {
      const auto found = values.find(prefix + as_identifier(name));
      return found == values.end() ? std::string() : found->second;
    };
    services_.push_back({name, value_of("ADDRESS_"), value_of("IMAGE_")});
    for (const std::string function : kFunctionsOfNodes) {
      const std::string own = function + "_" + as_identifier(name);
      if (defines(own)) aliases_[name] += "alias " + function + "=" + own + "\n";
    }
    if (!defines("start") && !defines("start_" + as_identifier(name)))
      return Error{Errc::kInvalid, "must define start() or start_" + as_identifier(name) + "()"};
  }
  if (services_.empty()) return {};
  declared_.nodes = std::ssize(services_);
  const auto has_leader = [&](const Service& one) {
    return defines("leader_" + as_identifier(one.name));
  };
  if (std::ranges::any_of(services_, has_leader)) functions_.insert("leader");
  functions_.insert({"start", "ready"});
  return {};
}

bool ServerFile::checks(const std::string& workload) const {
  return defines("check") && workload != scenarios::kCommandsWorkload &&
         defines("generate") == (workload == kOwnWorkload);
}

Result<ServerFile> ServerFile::read(const std::string& path) { return read_with(path, {}); }
Result<ServerFile> ServerFile::read_for_targets(const std::string& path) {
  return read_with(path, {.needed = {"client"}, .has_targets = true});
}

Result<ServerFile> ServerFile::read_with(const std::string& path, const Reading& reading) {
  const auto lines = reading.text ? std::vector{*reading.text} : real::read_typed_file(path);
  if (!lines) return lines.error();
  ServerFile file;
  for (const std::string& one : reading.variables) file.variables_ += " " + quote_for_shell(one);
  file.has_targets_ = reading.has_targets;
  file.path_ = std::filesystem::absolute(reading.shown_path.empty() ? path : reading.shown_path);
  for (const std::string& line : *lines) file.text_ += line + "\n";
  if (file.text_.size() > kServerFileBytesMax)
    return Error{Errc::kInvalid, path + " has more than 24 KiB; move its client to another file"};
  const Result<Interpreter> interpreter = interpreter_of(file.text_);
  if (!interpreter) return Error{Errc::kInvalid, path + " " + interpreter.error().detail};
  file.interpreter_ = *interpreter;
  if (const Status known = file.inspect(reading); !known)
    return Error{Errc::kInvalid, path + " " + known.error().detail};
  std::string missing;
  for (const std::string& name : reading.needed) {
    if (!file.defines(name)) missing.append(" ").append(name).append("()");
  }
  if (!missing.empty()) return Error{Errc::kInvalid, path + " must define" + missing};
  if (!reading.run && !(file.services_.empty() && file.declared_.spared.empty()))
    return Error{
        Errc::kInvalid,
        path +
            " sets NODE_NAMES or SPARED_NODES, which only the simulator obeys; use sim --server"};
  return file;
}

ServerFile ServerFile::of_containers(std::string path, std::vector<Service> services,
                                     Declarations declared) {
  ServerFile file;
  file.path_ = std::move(path);
  file.functions_ = {"start", "ready"};
  file.services_ = std::move(services);
  file.declared_ = std::move(declared);
  file.declared_.nodes = std::ssize(file.services_);
  return file;
}

void ServerFile::add_environment(NodeId node, const std::vector<std::string>& variables) {
  std::vector<std::string>& own = services_.at(node.value - 1).environment;
  own = inputs::overridden(variables, own);
}

void ServerFile::change_version(NodeId node) {
  Service& service = services_.at(node.value - 1);
  Service& other = service.second.at(0);
  std::swap(service.image, other.image);
  std::swap(service.environment, other.environment);
  std::swap(service.container, other.container);
}

const Container* ServerFile::container_of(NodeId node) const {
  return harness::container_of(services_, node);
}

std::string ServerFile::name_of(NodeId node) const {
  return node.value > services_.size() ? scenarios::name_of(node) : services_[node.value - 1].name;
}

ChildOptions ServerFile::program_on(const std::vector<scenarios::Server>& servers, NodeId node,
                                    std::vector<std::string> words) const {
  const Container* const container = container_of(node);
  if (container == nullptr) {
    std::string line = "\ncd $DATA; exec";
    for (const std::string& word : words) line += " " + quote_for_shell(word);
    return commands_on(servers, node, line);
  }
  return {.program = words.front(),
          .arguments = {words.begin() + 1, words.end()},
          .output = {},
          .environment = services_[node.value - 1].environment,
          .folder = container->folder,
          .user = container->user,
          .inherits_environment = false};
}

ChildOptions ServerFile::commands_on(const std::vector<scenarios::Server>& servers, NodeId node,
                                     const std::string& commands) const {
  ChildOptions options{kShell, arguments(servers, node, commands), {}};
  if (node.value <= services_.size()) options.environment = services_[node.value - 1].environment;
  return options;
}

std::vector<std::string> ServerFile::own_faults() const {
  std::vector<std::string> names;
  for (const std::string& function : functions_) {
    if (function.starts_with("fault_")) names.push_back(function.substr(function.find('_') + 1));
  }
  return names;
}

std::optional<bool> ServerFile::can_make(scenarios::FaultKind kind) const {
  using scenarios::FaultKind;
  if (kind == FaultKind::kLeaderHunt) return knows_leader();
  if (kind == FaultKind::kClientPause) return true;
  if (kind == FaultKind::kOwn) return !own_faults().empty();
  if (family_of(kind) != scenarios::FaultFamily::kMembership) return std::nullopt;
  return kind == FaultKind::kRemoveMember && defines("add_member") && defines("remove_member");
}

inputs::OwnFiles ServerFile::own_files() const {
  return {.text = text_, .commands = text_, .folder = std::filesystem::path(path_).parent_path()};
}

std::string ServerFile::given_variables() const {
  std::set<std::string> names = names_after("$", text_);
  names.merge(names_after("${", text_));
  for (const std::string& name : Declarations::variables()) names.insert(name);
  for (const char* const usual : {"PATH", "HOME", "PWD", "TMPDIR", "HOST", "NODE", "DATA"})
    names.erase(usual);
  std::vector<std::string> variables;
  for (const std::string& name : names) {
    if (const char* const value = std::getenv(name.c_str()))
      variables.push_back(name + "=" + value);
  }
  std::string text;
  for (const std::string& one : inputs::as_recorded(variables, own_files()))
    text += (text.empty() ? "" : " ") + one;
  return text;
}

// kShell finds the interpreter on the host that runs it, and reports one that is missing there.
std::vector<std::string> ServerFile::for_interpreter(const std::string& script) const {
  if (interpreter_.words.empty()) return {"-ec", script, path_};
  std::string line = "exec";
  for (const std::string& word : interpreter_.words) line += " " + quote_for_shell(word);
  return {"-c", line + R"( -ec "$1" "$0")", path_, script};
}

// The variables are in the first line, so that the shell's messages have the lines of the file.
std::vector<std::string> ServerFile::arguments(const std::vector<scenarios::Server>& servers,
                                               NodeId node, const std::string& commands) const {
  std::string hosts;
  for (const scenarios::Server& server : servers)
    hosts.append(hosts.empty() ? "" : " ").append(server.address.host);
  const std::string variables =
      "export" + variables_ + " NODE=" + std::to_string(node.value) +
      " HOST=" + quote_for_shell(scenarios::address_of(node, servers).host) +
      " HOSTS=" + quote_for_shell(hosts) + (is_inspected_ ? " DATA=" + host_data(node) : "") +
      " HERE=" + quote_for_shell(std::filesystem::path(path_).parent_path());
  const std::uint16_t port = scenarios::address_of(node, servers).port;
  const std::string of_target = has_targets_ && port != 0 ? " PORT=" + std::to_string(port) : "";
  if (services_.empty())
    return for_interpreter(variables + of_target + "; setup() { :; }; " + text_ + commands);
  // An alias leaves the calls within the script alone, so start_db may call start.
  const std::string name = name_of(node);
  return for_interpreter(variables + " NODE_NAME=" + name +
                         "; setup() { :; }; ready() { :; }; leader() { false; }; " + text_ +
                         (aliases_.contains(name) ? aliases_.at(name) : "") + commands);
}

}  // namespace plumbline::harness
