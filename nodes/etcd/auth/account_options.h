#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "nodes/base/bytes.h"
#include "nodes/base/time.h"

namespace plumbline::etcd {

// Signs tokens with a key that the operator has given to each member.
struct Signer {
  std::string algorithm;  // as a JSON Web Token names it
  // Nothing when this member has only the public key.
  std::function<std::optional<Bytes>(BytesView text)> sign;
  std::function<bool(BytesView text, BytesView signature)> verify;
};

struct AccountOptions {
  // For keys and salts. Absent: the member sets no password, and does not enable the accounts.
  std::function<Bytes(std::size_t bytes)> draw_secret;
  // Other machines reach this member. It serves them only while the accounts are enabled.
  bool are_required = false;
  int bcrypt_cost = 10;
  Duration token_ttl = seconds(300);
  // Absent: the replicated key signs tokens, and each use at a member prolongs a token there.
  std::optional<Signer> signer;
};

}  // namespace plumbline::etcd
