#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "scenarios/stores/etcd/referee/needs.h"

namespace plumbline::scenarios::referee {

// Simulated members that sign tokens with a key of their operator have this one.
inline constexpr char kOperatorKey[] = "the key of the simulated operator";

// Of a JSON Web Token. The times are in seconds of the time of day.
struct Claims {
  Identity identity;
  std::int64_t expires = 0;  // 0: the token lacks this claim
  std::int64_t not_before = 0;
};

std::string make_token(const Claims& claims, BytesView key);
// Nothing if the token is malformed or lacks a claim.
std::optional<Claims> claims_of(const std::string& token);
bool is_signed_with(const std::string& token, BytesView key);

}  // namespace plumbline::scenarios::referee
