#pragma once

#include <string>

#include "nodes/base/result.h"
#include "real/plumbctl/session.h"

namespace plumbline::ctl {

struct Credentials {
  std::string name;
  std::string password = {};
};

// `user` is NAME:PASSWORD, or NAME with the password in PLUMBCTL_PASSWORD or typed at the terminal.
Result<Credentials> credentials_of(const std::string& user);
// Gives the session the token of the user, or throws Failure. While the accounts of the store are
// not enabled, this succeeds without a token.
void sign_in(Session& session, const Credentials& user);

}  // namespace plumbline::ctl
