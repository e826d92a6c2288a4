#pragma once

#include <string>

#include "network/http1/message.h"
#include "network/http2/server.h"
#include "nodes/etcd/auth/account_options.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/auth/tokens.h"
#include "nodes/etcd/executor.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Stands before every gRPC method and every request in a frame. It finds out who calls, refuses
// methods that are not for this caller, and leaves the origin of the call in its metadata. Rights
// may change while a call waits, so the machine or the leader decides again where it takes effect.
class Guard {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  Guard(World& world, const replica::Group& group, Executor& executor, http2::Server& server,
        const AccountOptions& options);

  struct Identity {
    access::Caller caller;
    access::Denied denied;  // none: the caller is a user, or the accounts are not enabled
  };
  // By the accounts that this member has now. `certified` is the name in the client's certificate,
  // and counts if there is no token.
  Identity identify(const std::string& token, const std::string& certified = {});
  // Also those that it has not applied yet. An error: it reaches no leader.
  http2::GrpcStatus identify(Yield& yield, const std::string& token, const std::string& certified,
                             Instant deadline, Identity& identity);

  // The client is on another machine, and the accounts that must protect the store are not enabled.
  bool shuts_out(const Stream& client) const;
  static constexpr const char* kShutOut =
      "this member serves other machines only with accounts; run `etcdctl auth enable` on its own "
      "machine";

  // Finds the encoded origin of an HTTP request about keys. An error: the caller is no user.
  http2::GrpcStatus find_origin(Yield& yield, const http1::Request& request, Bytes& origin);
  // See ReplicaOptions::authorize.
  Result<Bytes> authorize(const Stream& client, BytesView token, replica::Subject subject);

  // Binding as soon as all members understand that.
  Origin origin_for(access::Caller caller) const;

  const access::Accounts& accounts() const;
  const Tokens& tokens() const { return tokens_; }

 private:
  http2::GrpcStatus admit(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus wait_for_accounts(Yield& yield, const http2::ServerCall& call, bool newest);

  World& world_;
  const replica::Group& group_;
  Executor& executor_;
  const AccountOptions& options_;
  Tokens tokens_;
};

// From the metadata of gRPC or the headers of HTTP. Empty: there is none.
std::string token_in(const http2::Metadata& metadata);
// With which members prove to each other that they have the key of the accounts.
http2::Metadata member_credentials(const access::Accounts& accounts);
bool are_member_credentials(const access::Accounts& accounts, const http2::Metadata& sent);
// For a call that takes effect without a command, at the moment when it does: whether the caller in
// the encoded origin is root by the accounts that the member has now.
http2::GrpcStatus check_root(const replica::Group& group, BytesView origin);

}  // namespace plumbline::etcd
