#include "nodes/service/directory/listed_nodes.h"

#include "nodes/base/advice.h"

namespace plumbline::directory {

ListedNodes list_nodes(std::set<std::string> listed, const std::set<std::string>& own) {
  if (listed.size() <= 1) return {};
  const auto count = static_cast<std::uint32_t>(listed.size());
  for (const std::string& address : own) listed.erase(address);
  return {count, {listed.begin(), listed.end()}};
}

std::optional<std::string> find_awaited(const ListedNodes& listed, std::size_t members,
                                        const std::set<std::string>& addresses) {
  std::size_t joined = listed.count;
  std::string missing;
  for (const std::string& address : listed.others) {
    if (addresses.contains(address)) continue;
    missing += (joined-- == listed.count ? "" : ", ") + address;
  }
  // A list may have other names for the nodes, or their proxies. Then it lacks the address of the
  // first member too, and each member counts. A list of both kinds waits for all nodes at most.
  if (listed.others.size() == listed.count) joined = members;
  const std::size_t majority = listed.count / 2 + 1;
  if (members >= listed.count || (members >= majority && joined >= majority)) return std::nullopt;
  return "waits until " + std::to_string(majority) + " of its " + std::to_string(listed.count) +
         " listed nodes have joined (missing: " + missing + ")";
}

std::string describe_wait(const std::string& awaited) {
  return "serves no client yet, because its cluster " + awaited + "; " +
         sentence_of({AdviceAction::kStartListed});
}

}  // namespace plumbline::directory
