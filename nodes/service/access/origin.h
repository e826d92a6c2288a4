#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace plumbline::access {

// Which pages in a browser may send requests. Each value includes those before it.
enum class Pages : std::uint8_t {
  kNone,
  kListed,  // those on loopback, and those of OriginPolicy::origins
  kOwn,     // those that this server has served
};

struct OriginPolicy {
  Pages pages = Pages::kNone;
  // Where the server listens. A website can give its own name a loopback address, so a server on
  // loopback refuses unknown names in the header Host. Empty: it takes all names.
  std::string listen_host = {};
  // Such as "https://example.org". Their hosts are known names of this server, also with kNone.
  std::vector<std::string> origins = {};
};

// Checks the headers Origin and Host of a request. Returns the reason for a refusal, which is sent
// with the status 403. REQUIRES: the names of the headers are in lower case.
std::optional<std::string> check_origin(
    const OriginPolicy& policy, const std::vector<std::pair<std::string, std::string>>& headers);

}  // namespace plumbline::access
