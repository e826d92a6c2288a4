#include "real/plumbd/console_flags.h"

#include "nodes/base/lower_case.h"
#include "real/plumbd/node_flags.h"

namespace plumbline::process {
namespace {

// Returns the origin as a browser sends it.
Result<std::string> parse_origin(const std::string& text) {
  std::string origin = lower_case(text);
  if (origin.ends_with('/')) origin.pop_back();
  const std::size_t scheme = origin.find("://");
  if (scheme == origin.npos || origin.find_first_of("/*?#@ ", scheme + 3) != origin.npos) {
    return invalid("--allow-origin " + text + " is no origin; write it as https://HOST[:PORT]");
  }
  if (origin.ends_with(origin.starts_with("https:") ? ":443" : ":80")) {
    origin.erase(origin.rfind(':'));
  }
  return origin;
}

}  // namespace

void add_mode_flag(CLI::App& command, ConsoleFlags& flags) {
  adder(command)("--console", flags.mode,
                 "the web console, at /kv-store on the address for clients")
      ->check(CLI::IsMember({"off", "read-only", "on"}))
      ->capture_default_str();
}

void add_flags(CLI::App& command, ConsoleFlags& flags) {
  add_mode_flag(command, flags);
  adder(command)(
      "--allow-origin", flags.origins,
      "https://HOST[:PORT],...: websites whose pages may use the store, besides those on loopback")
      ->delimiter(',');
}

void add_host_flag(CLI::App& command, std::vector<std::string>& origins) {
  adder(command)(
      "--allow-origin", origins,
      "https://HOST[:PORT],...: other names of the node and its console, such as a proxy's")
      ->delimiter(',')
      ->check([](const std::string& text) {
        return parse_origin(text) ? "" : text + " is no origin; write it as https://HOST[:PORT]";
      });
}

Result<console::Options> understand(const ConsoleFlags& flags) {
  console::Options options;
  for (const std::string& text : flags.origins) {
    const auto origin = parse_origin(text);
    if (!origin) return origin.error();
    options.origins.push_back(*origin);
  }
  if (flags.mode == "off") return options;
  if (flags.files.empty()) {
    return invalid("--console " + flags.mode +
                   ": this program has no console; build it with -DPLUMBLINE_CONSOLE=ON");
  }
  options.mode = flags.mode == "on" ? console::Mode::kOn : console::Mode::kReadOnly;
  options.files = flags.files;
  return options;
}

Result<ReplicaSettings> with_console(Result<ReplicaSettings> settings, const ConsoleFlags& flags) {
  if (!settings) return settings;
  const Result<console::Options> options = understand(flags);
  if (!options) return options.error();
  std::vector<std::string>& origins = settings->origins();
  origins.insert(origins.end(), options->origins.begin(), options->origins.end());
  settings->console = *options;
  settings->console.origins = settings->mvcc.origins = origins;
  return settings;
}

}  // namespace plumbline::process
