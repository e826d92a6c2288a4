#include "nodes/controller/guard.h"

#include <algorithm>

#include "nodes/base/base64.h"
#include "nodes/base/lower_case.h"
#include "nodes/service/access/rights.h"

namespace plumbline::controller {

Bytes caller_in(const http2::Metadata& headers) {
  const std::string* const header = http2::find(headers, "authorization");
  if (header == nullptr) return {};
  const BytesView scheme = BytesView(*header).substr(0, header->find(' '));
  const std::size_t secret = header->find_first_not_of(' ', scheme.size());
  if (secret == header->npos || lower_case(scheme) != "bearer") return {};
  return access::digest_of(BytesView(*header).substr(secret));
}

Guard::Guard(const std::string& admin_token, const LiveState& live) : live_(live) {
  if (admin_token.empty()) return;
  admin_ = access::digest_of(admin_token);
  credentials_.emplace_back("authorization",
                            "Bearer " + encode_base64(access::digest_of("member " + admin_token)));
}

bool Guard::has_all_rights(const Bytes& caller) const {
  return is_open() || (!admin_.empty() && caller == admin_);
}

bool Guard::is_member(const http2::Metadata& metadata) const {
  return is_open() || (!admin_.empty() && caller_in(metadata) == caller_in(credentials_));
}

std::optional<Refusal> Guard::check(const Access& access) const {
  if (access.needs == Needs::kNothing || has_all_rights(access.caller)) return std::nullopt;
  if (access.caller.empty())
    return Refusal{401, "token required; send Authorization: Bearer SECRET"};
  const access::Token* const token = live_.summary().rights->find(access.caller);
  if (token == nullptr) return Refusal{401, "the token is unknown or revoked"};
  if (access.needs == Needs::kToken) return std::nullopt;
  if (access.needs == Needs::kAdmin)
    return Refusal{403, "this request needs the administrator's token"};
  const bool reads = access.needs == Needs::kRead;
  const KeyRange spaces =
      access.space.empty() ? namespaces::names_with("") : KeyRange{.key = access.space};
  if (token->allows(reads ? access::Right::kRead : access::Right::kWrite, spaces))
    return std::nullopt;
  return Refusal{403, "token " + token->name + " may not " + (reads ? "read " : "write ") +
                          (access.space.empty() ? "all namespaces" : "this namespace")};
}

}  // namespace plumbline::controller
