#include "real/plumbctl/old_nodes.h"

#include <cstdio>
#include <utility>

#include "nodes/base/json/json.h"
#include "nodes/world/address.h"
#include "real/plumbctl/outcome.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {
namespace {

// Major and minor version.
constexpr std::pair kOldestRelease{0U, 6U};

std::optional<std::string> check_age(const ServerStatus& server) {
  if (server.status && server.status->latest_protocol() == 0) return describe_old_node();
  nlohmann::json answer = parse_json_text(server.version.body);
  const bool is_node =
      answer.is_object() && answer.contains("store") && answer["version"].is_string();
  return is_node ? check_release(answer["version"].get<std::string>()) : std::nullopt;
}

}  // namespace

std::string describe_old_node() {
  return "is older than " + std::to_string(kOldestRelease.first) + "." +
         std::to_string(kOldestRelease.second) +
         ".0; use the plumbctl of its release, or stop all nodes and start them with "
         "plumbd " PLUMBLINE_VERSION;
}

std::optional<std::string> check_release(const std::string& release) {
  std::pair number{0U, 0U};
  if (std::sscanf(release.c_str(), "%4u.%4u", &number.first, &number.second) != 2 ||
      number >= kOldestRelease)
    return std::nullopt;
  return "runs " + printable(release) + ", which " + describe_old_node();
}

void refuse_old_nodes(const std::vector<ServerStatus>& servers) {
  for (const ServerStatus& server : servers) {
    if (const auto problem = server.is_named ? check_age(server) : std::nullopt)
      throw Failure{Outcome::kRefused, text_of(server.address) + " " + *problem};
  }
}

}  // namespace plumbline::ctl
