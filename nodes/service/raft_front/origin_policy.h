#pragma once

#include <string>
#include <utility>
#include <vector>

#include "nodes/base/host.h"
#include "nodes/replica/options.h"
#include "nodes/service/access/origin.h"

namespace plumbline::service {

// Refuses all web pages. Each client address of a node has the same routes, so a name in the header
// Host is unknown only if all of them are on loopback. The hosts of `origins` are known names.
inline access::OriginPolicy policy_without_pages(const replica::ReplicaOptions& options,
                                                 std::vector<std::string> origins) {
  for (const Address& other : options.other_client_addresses) {
    if (!is_loopback_host(other.host)) return {};
  }
  return {access::Pages::kNone, options.client_address.host, std::move(origins)};
}

}  // namespace plumbline::service
