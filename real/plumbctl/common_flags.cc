#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <utility>

#include "nodes/base/parse_number.h"
#include "nodes/base/typed_text.h"
#include "real/asio/address.h"
#include "real/asio/server_name.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/sign_in.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/stores/wording.h"

namespace plumbline::ctl {
namespace {

constexpr const char* kVariable = "PLUMBCTL_SERVERS";
// Those of `./dev cluster`.
constexpr const char* kDefaultServers = "127.0.0.1:8001,127.0.0.1:8002,127.0.0.1:8003";
constexpr Duration kVersionWait = seconds(1);

struct Servers {
  std::vector<Address> addresses;
  std::string scheme;  // empty unless they are URLs
  // If the user has named none: the addresses of each store that may run here.
  std::vector<std::vector<Address>> choices;
};

Result<Servers> parse_servers(const std::string& text, const std::string& source) {
  Servers servers;
  std::istringstream list(text);
  for (std::string one; std::getline(list, one, ',');) {
    const Result<real::ServerName> server = real::parse_server(one);
    if (!server) return Error{Errc::kInvalid, source + ": " + server.error().detail};
    if (!servers.addresses.empty() && server->scheme != servers.scheme) {
      return Error{Errc::kInvalid, source + ": write " + std::max(server->scheme, servers.scheme) +
                                       ":// before all servers or before none"};
    }
    servers.scheme = server->scheme;
    servers.addresses.push_back(server->address);
  }
  if (!servers.addresses.empty()) return servers;
  return Error{Errc::kInvalid, source + ": no server; write HOST:PORT,..."};
}

Servers default_servers() {
  Servers servers = *parse_servers(kDefaultServers, "default");
  servers.choices = {servers.addresses};
  for (const StoreKind& kind : store_kinds()) {
    if (kind.default_servers == nullptr) continue;
    const std::vector<Address> own = parse_servers(kind.default_servers, "default")->addresses;
    servers.addresses.insert(servers.addresses.end(), own.begin(), own.end());
    servers.choices.push_back(own);
  }
  return servers;
}

// Another program may have a default port, and only a controller has namespaces.
bool may_be_meant(Session& session, const Address& server, bool has_namespace) {
  const http1::Reply reply = session.call_each({server}, {"GET", "/version"}, kVersionWait).front();
  // A store that is silent or has TLS does not show its kind.
  if (reply.status == 0) return true;
  const StoreKind* const kind = kind_in_version(reply);
  return kind != nullptr && (!has_namespace || kind->has_namespaces);
}

// The user has named no server, and a command must not change another store than the user means.
Status choose_store(Session& session, std::vector<std::vector<Address>> choices,
                    bool has_namespace) {
  std::vector<std::pair<Address, std::vector<Address>>> found;
  for (std::vector<Address>& list : choices) {
    if (const auto first = session.first_that_accepts(list))
      found.emplace_back(*first, std::move(list));
  }
  if (found.size() > 1) {
    auto meant = found;
    std::erase_if(
        meant, [&](const auto& one) { return !may_be_meant(session, one.first, has_namespace); });
    if (!meant.empty()) found = std::move(meant);
  }
  if (found.empty()) return {};
  std::string names;
  for (const auto& [first, list] : found) names += (names.empty() ? "" : " and ") + text_of(first);
  if (found.size() > 1) {
    return Error{Errc::kInvalid, "several stores may run on this machine, at " + names +
                                     "; name one with --servers or " + kVariable};
  }
  std::fprintf(stderr, "plumbctl: uses the store at %s\n", names.c_str());
  session.use_servers(std::move(found.front().second));
  return {};
}

Result<Servers> servers_of(const CommonFlags& flags) {
  if (!flags.servers.empty()) return parse_servers(flags.servers, "--servers");
  const char* const variable = std::getenv(kVariable);
  if (variable != nullptr) return parse_servers(variable, kVariable);
  return default_servers();
}

// With CLI11's variables, that of a command would override a flag before the command.
std::string user_of(const CommonFlags& flags) {
  const char* const variable = std::getenv("PLUMBCTL_USER");
  return flags.user.empty() && variable != nullptr ? variable : flags.user;
}

Result<std::string> token_of_variable() {
  const char* const variable = std::getenv(kTokenVariable);
  std::string token(trimmed(variable == nullptr ? "" : variable));
  if (std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; })) return token;
  return Error{Errc::kInvalid,
               kTokenVariable + std::string(" has other characters than visible ASCII")};
}

}  // namespace

void add_common_flags(CLI::App& command, CommonFlags& flags) {
  command.add_option("--servers", flags.servers,
                     std::string(kServersHelp) + " (default: " + kVariable +
                         ", or a store on a default port of this machine)");
  command.add_option("--user", flags.user, kUserHelp + std::string(" (PLUMBCTL_USER)"));
  command.add_option("--timeout", flags.timeout_seconds, "seconds until the command gives up")
      ->check(CLI::Range(0.001, 86400.0))
      ->capture_default_str();
  command
      .add_option("--format", flags.format, "text, or json: one object in a line, also for errors")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  add_tls_flags(command, flags.tls);
}

void add_namespace_flag(CLI::App& command, CommonFlags& flags) {
  // An empty name, as from a variable that a script has not set, must not count as no flag.
  add_text_option(command, "-n,--namespace", flags.space, kNamespaceHelp)
      ->check([](const std::string& name) { return name.empty() ? "the name is empty" : ""; });
}

// CLI11 would read 010 as 8, and take the largest number for one that is too large.
CLI::Validator at_least(std::int64_t least) {
  const auto check = [least](const std::string& text) -> std::string {
    const auto number = parse_number<std::int64_t>(text);
    if (number >= least && std::to_string(*number) == text) return {};
    return "\"" + text + "\" is no whole number of 64 bits" +
           (least >= 0 ? " from " + std::to_string(least) : "") + ", without leading zeros";
  };
  return {check, ""};
}

void add_token_command(CLI::App& app, CommonFlags& flags, Report& report) {
  CLI::App* command =
      app.add_subcommand("token", "Print the token of --user, for the console or curl");
  add_common_flags(*command, flags);
  command->callback([&flags, &report] {
    report = with_session(flags, [&flags](Session& session) -> Report {
      if (user_of(flags).empty()) return {Outcome::kUsage, "name the user with --user"};
      if (session.token().empty())
        return {Outcome::kRefused, "the accounts of this store are not enabled"};
      return {.text = session.token() + "\n", .fields = {{"token", session.token()}}};
    });
  });
}

Report with_session(const CommonFlags& flags, UniqueFunction<Report(Session&)> command) {
  auto servers = servers_of(flags);
  if (!servers) return {Outcome::kUsage, servers.error().detail};
  auto token = token_of_variable();
  if (!token) return {Outcome::kUsage, token.error().detail};
  // The time of the command begins after the password is typed.
  const std::string name = user_of(flags);
  const auto user = name.empty() ? Result<Credentials>(Credentials()) : credentials_of(name);
  if (!user) return {Outcome::kUsage, user.error().detail};
  const TlsFlags tls = with_variables(flags.tls);
  std::string tls_problem;
  Result<std::shared_ptr<real::Ciphers>> ciphers = std::shared_ptr<real::Ciphers>();
  if (servers->scheme.empty() ? asks_for_tls(tls) : servers->scheme == "https") {
    ciphers = make_ciphers(tls, [&](const Notice& notice) {
      if (notice.level != Notice::Level::kInfo) tls_problem = notice.text;
    });
    if (!ciphers) return {Outcome::kUsage, ciphers.error().detail};
  }
  Session session(std::move(servers->addresses),
                  microseconds(static_cast<std::int64_t>(flags.timeout_seconds * 1e6)),
                  !servers->scheme.empty(), std::move(*ciphers));
  // The token is for the chosen store alone.
  const Status chosen = choose_store(session, servers->choices, flags.space.has_value());
  if (!chosen) return {Outcome::kUsage, chosen.error().detail};
  session.set_token(std::move(*token));
  Report report = reported([&] {
    if (!name.empty()) sign_in(session, *user);
    return command(session);
  });
  // Clients know only that a connection has broken.
  const bool is_lost =
      report.outcome == Outcome::kUnreachable || report.outcome == Outcome::kUnknown;
  if (is_lost && !tls_problem.empty() && report.text.find("TLS with") == std::string::npos) {
    report.text += "; plumbctl " + tls_problem;
  }
  return report;
}

}  // namespace plumbline::ctl
