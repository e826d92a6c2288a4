#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

// When a new or restored cluster begins to serve, in all five stores. Functions without I/O.
//
// Such a cluster has one member at first. If the command of that node lists several nodes, the
// cluster refuses clients until a majority of them has joined. Two clusters with the same list
// cannot both have a majority, so a second `plumbd init` accepts no write.
namespace plumbline::directory {

struct ListedNodes {
  friend bool operator==(const ListedNodes&, const ListedNodes&) = default;

  std::uint32_t count = 0;               // zero: the cluster does not wait
  std::vector<std::string> others = {};  // their addresses, without that of the first member
};

// `listed` comes from the command of the first member, which has the addresses `own`.
ListedNodes list_nodes(std::set<std::string> listed, const std::set<std::string>& own);

// What the cluster waits for, as the rest of a sentence that begins with it. Nothing: it serves.
// `addresses` are those of its `members`, for clients and for peers.
std::optional<std::string> find_awaited(const ListedNodes& listed, std::size_t members,
                                        const std::set<std::string>& addresses);

// For logs and refusals: the rest of a sentence that begins with the node.
std::string describe_wait(const std::string& awaited);

}  // namespace plumbline::directory
