#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/auth.pb.h"
#include "nodes/base/parse_number.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/stores/etcd/clients/store_client.h"
#include "scenarios/stores/etcd/workloads/workloads.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

constexpr char kPassword[] = "secret";
constexpr std::int64_t kFirstWatcher = 100'000;  // above the numbers of all clients
// The longest wait for an event that the watch must not get.
constexpr Duration kWatchLasts = seconds(2);

// An operation is the life of one user, which has a role and two keys of its own name, and a
// permission for one of them. Root takes the permission away in one of five ways while the user
// watches. checker/namespaces judges the history, as for the tokens of the controller.
class AuthClient final : public ChoosingLoop {
 public:
  explicit AuthClient(ClientContext context)
      : ChoosingLoop(context, Pace::kSchedule),
        root_(context.world, options_of(context)),
        user_(context.world, options_of(context)) {
    context.recorder.history().meta.semantics = "guarded-key-value";
  }

 private:
  using Fate = CallResult::Fate;
  using Function = checker::Function;
  using Value = checker::Value;

  static StoreClient::Options options_of(const ClientContext& context) {
    return {.servers = context.servers,
            .timeout = milliseconds(context.slot.spec.timeout_ms),
            .attempt = milliseconds(context.slot.spec.attempt_ms.low)};
  }

  void operate(Yield& yield, std::uint64_t n) override {
    live(yield, n, static_cast<pb::Permission::Type>(draw("auth.permission", 3)),
         draw("auth.revocation", 5));
  }

  // Each kind of operation must succeed once, also if the faults have let none.
  void end(Yield& yield) override {
    live(yield, context_.slot.next_operation++, pb::Permission::READWRITE, 0);
  }

  void live(Yield& yield, std::uint64_t n, pb::Permission::Type permission,
            std::uint64_t revocation) {
    name_ = "u" + std::to_string(unique_value(n));
    const std::string granted = "granted/" + name_;
    root_.move_to(context_.slot.id + n);
    user_.move_to(context_.random.below(key_for("auth.server", n), context_.servers.size()));
    if (!become_root(yield) || !create_user(yield) || !grant(yield, granted, permission) ||
        sign_in(yield, user_, name_) != Fate::kOk) {
      return;
    }
    use(yield, granted);
    use(yield, "foreign/" + name_);
    http2::Client watcher(context_.world, user_.server().address);
    const std::size_t watch =
        context_.recorder.invoked(kFirstWatcher + context_.slot.id, Function::kRead, granted, {});
    http2::ClientCall call = begin_watch(yield, watcher, granted);
    put(yield, root_, Function::kPut, granted);
    revoke(yield, granted, revocation);
    use(yield, granted);
    finish_watch(yield, call, watch);
  }

  // A change is sent once: a late copy of a grant could undo the revocation.
  template <class Request>
  CallResult administer(Yield& yield, const char* method, const Request& request) {
    return root_.call(yield, std::string("/etcdserverpb.Auth/") + method,
                      request.SerializeAsString(), false);
  }

  Fate sign_in(Yield& yield, StoreClient& client, const std::string& name) {
    pb::AuthenticateRequest request;
    request.set_name(name);
    request.set_password(kPassword);
    client.set_token({});
    const CallResult result =
        client.call(yield, "/etcdserverpb.Auth/Authenticate", request.SerializeAsString(), true);
    pb::AuthenticateResponse response;
    if (response.ParseFromString(result.message)) client.set_token(response.token());
    return result.fate;
  }

  // All clients try to enable the accounts.
  bool become_root(Yield& yield) {
    if (!root_.token().empty()) return true;
    if (sign_in(yield, root_, "root") == Fate::kRefused) {
      add_user(yield, "root");
      grant_role(yield, "root");
      administer(yield, "AuthEnable", pb::AuthEnableRequest());
      sign_in(yield, root_, "root");
    }
    return !root_.token().empty();
  }

  bool add_user(Yield& yield, const std::string& name) {
    pb::AuthUserAddRequest request;
    request.set_name(name);
    request.set_password(kPassword);
    return administer(yield, "UserAdd", request).fate == Fate::kOk;
  }

  bool grant_role(Yield& yield, const std::string& name) {
    pb::AuthUserGrantRoleRequest request;
    request.set_user(name);
    request.set_role(name);
    return administer(yield, "UserGrantRole", request).fate == Fate::kOk;
  }

  bool create_user(Yield& yield) {
    pb::AuthRoleAddRequest role;
    role.set_name(name_);
    if (administer(yield, "RoleAdd", role).fate == Fate::kOk && add_user(yield, name_) &&
        grant_role(yield, name_)) {
      return true;
    }
    root_.set_token({});  // it may have expired by the clock of a member
    return false;
  }

  bool grant(Yield& yield, const std::string& key, pb::Permission::Type permission) {
    Value::List rights;
    if (permission != pb::Permission::WRITE) rights.emplace_back("read");
    if (permission != pb::Permission::READ) rights.emplace_back("write");
    const std::size_t index = invoked(Function::kAdd, key, std::vector<Value>(1, Value(rights)));
    pb::AuthRoleGrantPermissionRequest request;
    request.set_name(name_);
    request.mutable_perm()->set_permtype(permission);
    request.mutable_perm()->set_key(key);
    return answered(index, administer(yield, "RoleGrantPermission", request));
  }

  void revoke(Yield& yield, const std::string& key, std::uint64_t how) {
    const std::size_t index = invoked(Function::kRemove, key, {Value(name_)});
    if (how == 0) {
      pb::AuthRoleRevokePermissionRequest request;
      request.set_role(name_);
      request.set_key(key);
      answered(index, administer(yield, "RoleRevokePermission", request));
    } else if (how == 1) {
      pb::AuthUserRevokeRoleRequest request;
      request.set_name(name_);
      request.set_role(name_);
      answered(index, administer(yield, "UserRevokeRole", request));
    } else if (how == 2) {
      pb::AuthRoleDeleteRequest request;
      request.set_role(name_);
      answered(index, administer(yield, "RoleDelete", request));
    } else if (how == 3) {
      pb::AuthUserDeleteRequest request;
      request.set_name(name_);
      answered(index, administer(yield, "UserDelete", request));
    } else {
      pb::AuthUserChangePasswordRequest request;
      request.set_name(name_);
      request.set_password("another");
      answered(index, administer(yield, "UserChangePassword", request));
    }
  }

  void use(Yield& yield, const std::string& key) {
    put(yield, root_, Function::kPut, key);
    get(yield, user_, Function::kRead, key);
    put(yield, user_, Function::kWrite, key);
    get(yield, root_, Function::kGet, key);
  }

  void put(Yield& yield, StoreClient& client, Function function, const std::string& key) {
    const std::size_t index = invoked(function, key, {Value(++written_)});
    pb::PutRequest request;
    request.set_key(key);
    request.set_value(std::to_string(written_));
    answered(index, client.call(yield, "/etcdserverpb.KV/Put", request.SerializeAsString(), false));
  }

  void get(Yield& yield, StoreClient& client, Function function, const std::string& key) {
    const std::size_t index = invoked(function, key, {});
    pb::RangeRequest request;
    request.set_key(key);
    const CallResult result =
        client.call(yield, "/etcdserverpb.KV/Range", request.SerializeAsString(), true);
    pb::RangeResponse response;
    const bool found = response.ParseFromString(result.message) && response.kvs_size() > 0;
    answered(index, result, {found ? number_in(response.kvs(0)) : Value()});
  }

  http2::ClientCall begin_watch(Yield& yield, http2::Client& client, const std::string& key) {
    http2::ClientCall call =
        client.begin(yield, "/etcdserverpb.Watch/Watch",
                     {context_.world.clock.now() + kWatchLasts, {{"token", user_.token()}}});
    pb::WatchRequest request;
    request.mutable_create_request()->set_key(key);
    if (call.write(yield, request.SerializeAsString())) call.read(yield);
    return call;
  }

  // The watch counts as a read of the last value that it has shown.
  void finish_watch(Yield& yield, http2::ClientCall& call, std::size_t index) {
    std::optional<Value> last;
    pb::WatchResponse response;
    while (const std::optional<Bytes> message = call.read(yield)) {
      if (!response.ParseFromString(*message) || response.canceled()) break;
      for (const std::string& bytes : response.events()) {
        pb::Event event;
        if (event.ParseFromString(bytes)) last = number_in(event.kv());
      }
    }
    answered(index, {.fate = last ? Fate::kOk : Fate::kFailed}, {last.value_or(Value())});
  }

  static Value number_in(const pb::KeyValue& kv) {
    return Value(parse_number<std::int64_t>(kv.value()).value_or(0));
  }

  std::size_t invoked(Function function, const std::string& key, std::vector<Value> arguments) {
    return context_.recorder.invoked(context_.slot.id, function, key, std::move(arguments));
  }

  bool answered(std::size_t index, const CallResult& result,
                const std::vector<Value>& results = {}) {
    checker::Operation answer;
    if (result.fate == Fate::kOk) {
      answer.outcome = checker::Outcome::kOk;
      answer.results = results;
    } else if (result.fate != Fate::kUnknown) {
      answer.outcome = checker::Outcome::kFail;
    }
    if (result.server) answer.set_server(name_of(result.server));
    answer.set_note(result.problem);
    context_.recorder.answered(index, std::move(answer));
    return result.fate == Fate::kOk;
  }

  StoreClient root_;
  StoreClient user_;
  std::string name_;
  std::int64_t written_ = 0;
};

}  // namespace

std::unique_ptr<Node> make_auth_client(ClientContext context) {
  return std::make_unique<AuthClient>(context);
}

}  // namespace plumbline::scenarios
