#include "real/plumbctl/sign_in.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "nodes/base/utf8.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/stores/wording.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {

Result<Credentials> credentials_of(const std::string& user) {
  const std::size_t colon = user.find(':');
  Credentials credentials{user.substr(0, colon)};
  const char* password = colon == user.npos ? std::getenv("PLUMBCTL_PASSWORD") : &user[colon + 1];
  if (password == nullptr && ::isatty(STDIN_FILENO) == 1) password = ::getpass("Password: ");
  if (password == nullptr) {
    return Error{Errc::kInvalid,
                 "--user " + printable(user) + " has no password; set PLUMBCTL_PASSWORD"};
  }
  credentials.password = password;
  if (is_utf8(credentials.name) && is_utf8(credentials.password)) return credentials;
  return Error{Errc::kInvalid, "the name or the password of --user is not UTF-8"};
}

void sign_in(Session& session, const Credentials& user) {
  const Store store = find_store_for_http(session, Need::kLeader);
  if (!store.servers.empty()) require_leader(store);
  if (store.kind->sign_in == nullptr) throw Failure{Outcome::kUsage, kNoUsers};
  if (const auto token = store.kind->sign_in(store, user)) session.set_token(*token);
}

}  // namespace plumbline::ctl
