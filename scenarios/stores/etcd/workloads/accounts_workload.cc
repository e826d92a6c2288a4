#include <array>
#include <string>
#include <vector>

#include "nodes/base/base64.h"
#include "scenarios/stores/etcd/clients/judged_calls.h"
#include "scenarios/stores/etcd/clients/refereed_loop.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

// An administrator who sends every call of the service Auth. There are few names and passwords, so
// deleted users and roles return, and dead passwords and tokens are tried again.
class AccountsClient final : public RefereedLoop {
 public:
  using RefereedLoop::RefereedLoop;

 private:
  // One name is the beginning of another, and a user and a role share one.
  static constexpr std::array kUsers{"ann", "anna", "team"};
  static constexpr std::array kRoles{"team", "team2", "staff"};

  void act(Yield& yield) override {
    if (!referee_.accounts().enabled() && !one_in(3)) return enable(yield);
    if (one_in(3)) add_missing(yield);
    user_ = one_in(10) ? pick({"root", "root", ""}) : pick(kUsers);
    role_ = one_in(7) ? pick({"root", "root", "root", ""}) : pick(kRoles);
    const Request change = one_in(2) ? change_of_user() : change_of_role();
    // A sign-in may meet the change.
    if (one_in(change.path.ends_with("Password") ? 1 : 6)) ask_soon(sign_in(), "");
    ask(yield, change, one_in(8) ? draw_token() : referee_.root_token());
    ask(yield, read());
    if (one_in(3)) try_token(one_in(2) ? last_token_of_user() : draw_token());
    if (!one_in(3)) return;
    in_background([this, at = pick(context_.servers), call = sign_in()](Yield& own) {
      const CallResult result = ask_at(own, at, call, "");
      if (is_ok(result))
        keep_using(own, referee::parse<pb::AuthenticateResponse>(result.message).token());
    });
  }

  // A simple token outlives its first expiry at this member, and a signed one does not.
  void keep_using(Yield& yield, const std::string& token) {
    const Server member = pick(context_.servers);
    const Duration pause = seconds(context_.scenario.option("token_ttl")) * 2 / 3;
    for (int uses = 0; uses < 5 && pause <= seconds(2) && !context_.faults_over; ++uses) {
      sleep(yield, pause);
      ask_at(yield, member, named("UserGet", referee_.user_of(token)), token);
    }
  }

  void end(Yield& yield) override {
    while (!referee_.accounts().enabled()) {
      enable(yield);
      sleep(yield, milliseconds(50));
    }
    for (const char* const user : kUsers) {
      user_ = user;
      try_token(last_token_of_user());
      if (!referee_.issued().empty()) try_token(pick(referee_.issued()));
      ask_all(named("UserGet", user), referee_.root_token());
    }
    for (const char* const role : kRoles) ask_all(named("RoleGet", role), referee_.root_token());
    user_ = pick(kUsers);
    ask_all(sign_in(), "");
    wait_for_background(yield);
  }

  void enable(Yield& yield) {
    user_ = "root";
    const auto send = [&](const Request& request) { ask(yield, request, referee_.root_token()); };
    if (one_in(4)) send(named("AuthEnable"));
    if (!referee_.accounts().users.contains("root")) send(new_user());
    if (one_in(4)) send(named("AuthEnable"));
    send(named("UserGrantRole", "root", "root"));
    send(named("AuthEnable"));
    for (std::size_t i = 0; i < kUsers.size() && referee_.accounts().enabled(); ++i) {
      add_missing(yield);
    }
  }

  // Without this, most requests would be refused for the same reason.
  void add_missing(Yield& yield) {
    user_ = pick(kUsers);
    role_ = pick(kRoles);
    const referee::AccountModel& now = referee_.accounts();
    std::vector<Request> missing;
    if (!now.users.contains(user_)) missing.push_back(new_user());
    if (!now.roles.contains(role_)) missing.push_back(named("RoleAdd", role_));
    if (!now.has_role(user_, role_)) missing.push_back(named("UserGrantRole", user_, role_));
    if (now.has_role(user_, "root")) missing.push_back(named("UserRevokeRole", user_, "root"));
    for (std::size_t i = permissions().size(); i < 3; ++i) missing.push_back(new_permission());
    for (const Request& request : missing) {
      if (!is_ok(ask(yield, request, referee_.root_token()))) return;
    }
  }

  Request change_of_user() {
    switch (below(12)) {
      case 0:
      case 1: return new_user();
      case 2: return named("UserDelete", user_);
      case 3:
      case 4:
        return {"Auth/UserChangePassword", with_password<pb::AuthUserChangePasswordRequest>()};
      case 5: return named(one_in(3) ? "AuthDisable" : "AuthEnable");
      case 6:
      case 7:
      case 8: return named("UserGrantRole", user_, role_);
      default: return named("UserRevokeRole", user_, user_ == "root" ? "root" : role_);
    }
  }

  Request change_of_role() {
    const std::uint64_t kind = below(8);
    if (kind < 2) return named(kind == 0 ? "RoleAdd" : "RoleDelete", role_);
    if (kind < 5) return new_permission();
    const KeyRange keys = draw_keys(!one_in(4));
    pb::AuthRoleRevokePermissionRequest request;
    request.set_role(role_);
    request.set_key(keys.key);
    request.set_range_end(keys.end);
    return {"Auth/RoleRevokePermission", request};
  }

  Request read() {
    if (one_in(3)) return named(pick({"AuthStatus", "UserList", "RoleList"}));
    return one_in(2) ? named("UserGet", user_) : named("RoleGet", role_);
  }

  Request new_permission() {
    const KeyRange keys = draw_keys(one_in(4));
    pb::AuthRoleGrantPermissionRequest request;
    request.set_name(role_);
    pb::Permission& permission = *request.mutable_perm();
    permission.set_key(keys.key);
    permission.set_range_end(keys.end);
    permission.set_permtype(static_cast<pb::Permission::Type>(below(one_in(10) ? 4 : 3)));
    if (one_in(40)) request.clear_perm();
    return {"Auth/RoleGrantPermission", request};
  }

  std::vector<pb::Permission> permissions() const {
    const auto& roles = referee_.accounts().roles;
    return roles.contains(role_) ? roles.at(role_) : std::vector<pb::Permission>();
  }

  KeyRange draw_keys(bool is_granted) {
    if (is_granted && !permissions().empty()) {
      const pb::Permission one = pick(permissions());
      return {one.key(), one_in(6) ? draw_range().end : one.range_end()};
    }
    if (!one_in(3)) return draw_range();
    // These reach the keys of other workloads, and those of locks and elections.
    const Bytes zero(1, '\0');
    const Bytes workload = "w" + std::to_string(1 + below(context_.scenario.workloads.size()));
    const Bytes queues = referee::kQueueKeys;
    return pick<KeyRange>({{zero, zero},
                           {zero, draw_key()},
                           {"w", "x"},
                           {"w", workload + "k3"},
                           {workload + "k2", queues + "b"},
                           {queues, draw_key()},
                           referee::queue_of(queues + "a")});
  }

  std::string draw_password() {
    if (one_in(12)) return pick<std::string>({"", std::string("pass\0word", 9)});
    return pick({"pass", "password"});
  }

  template <class Message>
  Message with_password() {
    Message request;
    request.set_name(user_);
    request.set_password(user_ == "root" ? kRootPassword : draw_password());
    const auto& users = referee_.accounts().users;
    const auto other = users.find(pick(kUsers));
    if (user_ == "root" || other == users.end() || one_in(2)) return request;
    request.set_hashedpassword(encode_base64(one_in(8) ? "no hash" : other->second.password_hash));
    if (!one_in(6)) request.clear_password();
    return request;
  }

  Request new_user() {
    auto request = with_password<pb::AuthUserAddRequest>();
    if (user_ != "root" && one_in(6)) request.mutable_options()->set_no_password(true);
    return {"Auth/UserAdd", request};
  }

  Request sign_in() {
    return named("Authenticate", user_, user_ == "root" ? kRootPassword : draw_password());
  }

  // Most requests of the service consist of up to two texts.
  static Request named(const std::string& method, const std::string& first = {},
                       const std::string& second = {}) {
    pb::AuthUserGrantRoleRequest request;
    request.set_user(first);
    request.set_role(second);
    return {"Auth/" + method, request};
  }

  std::string last_token_of_user() {
    std::string last;
    for (const std::string& token : referee_.issued()) {
      if (referee_.user_of(token) == user_) last = token;
    }
    return last;
  }

  void try_token(const std::string& token) {
    pb::RangeRequest range;
    range.set_key(draw_key());
    range.set_serializable(one_in(2));
    ask_all({"KV/Range", range}, token);
  }

  // Of this operation.
  std::string user_;
  std::string role_;
};

}  // namespace

std::unique_ptr<Node> make_accounts_client(ClientContext context) {
  return std::make_unique<AccountsClient>(context);
}

}  // namespace plumbline::scenarios
