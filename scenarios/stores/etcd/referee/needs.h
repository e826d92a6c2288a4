#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/stores/etcd/referee/ledger.h"

namespace plumbline::scenarios::referee {

// What the caller of a request must be, and which permissions it must have.
struct Needs {
  enum class Caller : std::uint8_t { kAnyone, kUser, kRoot };

  Caller caller = Caller::kUser;
  std::vector<KeyRange> reads;
  std::vector<KeyRange> writes;
  std::vector<std::int64_t> leases;  // the caller must be allowed to write all their keys
  std::optional<std::string> user;   // the caller must be this user
  std::optional<std::string> role;   // the caller must have this role
  bool is_local = false;             // a member may decide by accounts that are out of date

  std::string text() const;
};

// `method` is a short name (wire.h).
Needs needs_of(const std::string& method, BytesView request);

struct Identity {
  std::string user;  // empty: anonymous
  std::uint64_t signed_in = 0;
};

enum class Ruling : std::uint8_t { kPermitted, kNoUser, kInvalidToken, kDenied };

// By the state after entry `index`.
Ruling rule(const Ledger& ledger, Index index, const Identity& identity, const Needs& needs);
// Nothing unless the error refuses the caller.
std::optional<Ruling> refusal_in(const std::string& error);
// "permitted", or "refused with ...".
std::string text_of(Ruling ruling);

}  // namespace plumbline::scenarios::referee
