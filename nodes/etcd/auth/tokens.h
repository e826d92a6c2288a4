#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "nodes/etcd/auth/account_options.h"
#include "nodes/service/access/accounts.h"
#include "nodes/world/clock.h"

namespace plumbline::etcd {

// Issues and verifies JSON Web Tokens with the claims of etcd: username, revision and exp. A member
// needs only `key`, which is that of the accounts, to verify the token of another member.
class Tokens {
 public:
  static constexpr std::size_t kRememberedMax = 10'000;

  // REQUIRES: clock and options outlive this.
  Tokens(const Clock& clock, const AccountOptions& options,
         std::size_t remembered_max = kRememberedMax)
      : clock_(clock), options_(options), remembered_max_(remembered_max) {}

  // For a client. Nothing when this member cannot sign.
  std::optional<std::string> issue(const Bytes& key, const access::Caller& caller) const;
  // For calls that this member makes on behalf of a client, which may wait for long.
  std::string issue_for_self(const Bytes& key, const access::Caller& caller) const;
  // Nothing for a token that is forged or has expired.
  std::optional<access::Caller> verify(const Bytes& key, const std::string& token);
  // Counts as a use of a token that was verified before, unless it has expired.
  void prolong(const std::string& token);

 private:
  struct Verified {
    access::Caller caller;
    Instant until;
  };

  std::string unsigned_token(const std::string& algorithm, const access::Caller& caller,
                             Duration ttl) const;
  std::optional<Verified> read(BytesView token) const;
  // False: it has expired.
  bool use(Verified& token) const;
  void make_room();

  const Clock& clock_;
  const AccountOptions& options_;
  const std::size_t remembered_max_;
  std::size_t sweep_at_ = kRememberedMax;
  Bytes key_;  // of those that are remembered
  std::map<std::string, Verified> remembered_;
};

}  // namespace plumbline::etcd
