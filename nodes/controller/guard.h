#pragma once

#include <optional>
#include <string>

#include "network/http2/status.h"
#include "nodes/controller/live_state.h"
#include "nodes/controller/refusal.h"

namespace plumbline::controller {

enum class Needs { kNothing, kToken, kRead, kWrite, kAdmin };

// What a client wants to do.
struct Access {
  Bytes caller;  // the digest of its token; empty: it has sent none
  Needs needs = Needs::kAdmin;
  std::string space;  // for kRead and kWrite; empty: all
};

// Access::caller, from the headers of HTTP or the metadata of gRPC.
Bytes caller_in(const http2::Metadata& headers);

// Decides by the tokens that this member knows now.
class Guard {
 public:
  Guard(const std::string& admin_token, const LiveState& live);

  std::optional<Refusal> check(const Access& access) const;
  bool has_all_rights(const Bytes& caller) const;
  // Clients need no token. A store that has tokens stays closed if a member lacks its option.
  bool is_open() const { return admin_.empty() && live_.summary().rights->tokens().empty(); }

  // With which members prove to each other that they know the administrator's token.
  const http2::Metadata& member_credentials() const { return credentials_; }
  bool is_member(const http2::Metadata& metadata) const;

 private:
  const LiveState& live_;
  Bytes admin_;  // a digest
  http2::Metadata credentials_;
};

}  // namespace plumbline::controller
