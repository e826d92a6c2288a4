#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/response.h"
#include "real/browse/level.h"
#include "real/browse/mvcc_view.h"
#include "real/browse/plain_store.h"
#include "real/browse/stores.h"

namespace plumbline::browse {
namespace {

namespace pb = etcdserverpb;

constexpr int kRankedChanges = 2000;
// A request of etcd has 1.5 MiB, and a conditional put has its key twice.
constexpr std::size_t kPutBytesMax = (3 << 19) - 64;

// A caller is a token, or this byte and the name in a certificate.
constexpr char kCertified = '\n';
Bytes token_of(const Bytes& caller) { return caller.starts_with(kCertified) ? Bytes() : caller; }
Bytes certified_in(const Bytes& caller) {
  return caller.starts_with(kCertified) ? caller.substr(1) : Bytes();
}

Refusal refusal_of(const http2::GrpcStatus& status) {
  const auto is = [&](replica::Ended how) { return status == etcd::failure_of({.how = how}); };
  if (etcd::is_timeout(status)) return unknown_outcome();
  if (is(replica::Ended::kNoSpace)) return {507, "the disk of the server is full"};
  if (etcd::is_lack_of_room(status)) return {507, status.message};
  if (status.code == http2::GrpcCode::kPermissionDenied) return {403, status.message};
  const bool passes =
      status.code == http2::GrpcCode::kUnavailable || is(replica::Ended::kOverloaded);
  return {passes ? 503 : 400, status.message};
}

void add_write(pb::TxnRequest& txn, const Write& write, std::int64_t lease) {
  if (write.if_revision) {
    pb::Compare& compare = *txn.add_compare();
    compare.set_key(write.key);
    compare.set_target(pb::Compare::MOD);
    compare.set_mod_revision(mvcc::number_of(*write.if_revision));
  }
  if (!write.value) return txn.add_success()->mutable_request_delete_range()->set_key(write.key);
  pb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(write.key);
  put.set_value(*write.value);
  put.set_lease(lease);
  put.set_ignore_lease(write.keeps_ttl);
}

class EtcdStore final : public Store {
 public:
  EtcdStore(Clock& clock, replica::Replica& node, etcd::Service& service)
      : clock_(clock), node_(node), service_(service) {}

  bool has_namespaces() const override { return false; }
  Revision revision() const override { return node_.state().revision(); }

  Bytes caller_of(const http1::Request& request) const override {
    const Bytes token = token_of(etcd::token_in(request.headers));
    return token.empty() ? kCertified + request.certified_name : token;
  }

  std::optional<Refusal> admit(Yield& yield, const Access& access) override {
    if (!access.space.empty())
      return Refusal{400, "this store has no namespaces; leave the namespace out"};
    etcd::Guard::Identity identity;
    const http2::GrpcStatus known = guard().identify(
        yield, token_of(access.caller), certified_in(access.caller), deadline(), identity);
    return known.ok() ? check(access) : no_leader();
  }
  bool allows(const Access& access) const override { return !check(access); }
  bool is_writer(const Bytes& caller) const override { return allows({{caller, Needs::kWrite}}); }
  std::string rights_tag(const Bytes& caller) const override {
    return guard().accounts().enabled() ? tag_of(permissions_of(identify(caller).caller)) : "";
  }

  std::optional<Refusal> read(Yield& yield, const Access& access,
                              const std::function<void(const View&)>& look) override {
    return show(yield, access, look);
  }

  Found find(Yield& yield, const Access& access, const Bytes& key) override {
    Found found;
    LeaseId attached;
    found.refusal = show(yield, access, [&](const MvccView& view) {
      found.version = view.find(key);
      attached = view.lease_of(key);
    });
    if (found.refusal || !attached) return found;
    const lease::Standing standing = service_.leases().standing_of(yield, attached);
    if (standing.kind == lease::Standing::Kind::kNotLeading) return {no_leader()};
    found.time_left = standing.left;
    return found;
  }

  Spaces spaces(Yield& yield, const Access& access, const std::string& /*after*/) override {
    Space all{.stored_bytes = node_.state().bytes()};
    const auto refusal =
        show(yield, access, [&](const View& view) { all.keys = view.count(keys_with("")); });
    return {refusal, {all}};
  }

  Ranking ranking(Yield& yield, const Access& access) override {
    Ranking found;
    found.refusal = show(yield, access, [&](const MvccView& view) {
      found.writes = view.count_writes(kRankedChanges).ranking();
    });
    return found;
  }

  std::optional<Refusal> prepare(Write& write) const override {
    write.type.clear();
    const std::size_t bytes = 2 * write.key.size() + (write.value ? write.value->size() : 0);
    if (bytes <= kPutBytesMax) return std::nullopt;
    return Refusal{413, "the write has " + std::to_string(bytes) + " bytes; the limit is " +
                            std::to_string(kPutBytesMax)};
  }

  Written write(Yield& yield, const Access& access, const std::vector<Write>& writes) override {
    if (service_.executor().catch_up_once(yield, deadline()).how != replica::Ended::kDone)
      return {no_leader()};
    const Bytes origin = etcd::encode(guard().origin_for(identify(access.caller).caller));
    pb::TxnRequest txn;
    std::map<std::int64_t, std::int64_t> leases{{0, 0}};  // by TTL; one that stays unused expires
    for (const Write& write : writes) {
      if (!leases.contains(write.ttl)) {
        if (auto refusal = grant(yield, origin, write.ttl, leases[write.ttl])) return {refusal};
      }
      add_write(txn, write, leases[write.ttl]);
    }
    pb::TxnResponse response;
    const Written written = execute(yield, etcd::Method::kTxn, txn, response, origin);
    if (written.refusal || response.succeeded()) return written;
    return {Refusal{kConditionFailed, "a key has another revision"}};
  }

 private:
  Instant deadline() const { return clock_.now() + kStoreWait; }

  etcd::Guard& guard() const { return service_.guard(); }
  etcd::Guard::Identity identify(const Bytes& caller) const {
    return guard().identify(token_of(caller), certified_in(caller));
  }

  const std::vector<access::Permission>& permissions_of(const access::Caller& caller) const {
    static const std::vector<access::Permission> all{{keys_with(""), true, true}};
    static const std::vector<access::Permission> none;
    const access::Accounts& accounts = guard().accounts();
    if (!accounts.check_role(caller, access::kRoot)) return all;
    const auto found = accounts.permissions_by_user().find(caller.user);
    return found == accounts.permissions_by_user().end() ? none : found->second.permissions;
  }

  std::optional<Refusal> check(const Access& wanted) const {
    const etcd::Guard::Identity identity = identify(wanted.caller);
    if (identity.denied) return Refusal{401, "the store has accounts; send the token of a user"};
    const auto may = [&](access::Right right, bool access::Permission::* gives_it) {
      return std::ranges::any_of(permissions_of(identity.caller), gives_it) &&
             std::ranges::none_of(wanted.keys, [&](KeyRange keys) {
               if (keys.key.empty()) keys.key = Bytes(1, '\0');  // the first of all keys
               return guard().accounts().check(identity.caller, right, keys).has_value();
             });
    };
    const bool writes = wanted.needs == Needs::kWrite;
    if (may(access::Right::kRead, &access::Permission::read) &&
        (!writes || may(access::Right::kWrite, &access::Permission::write))) {
      return std::nullopt;
    }
    return Refusal{403, "user " + identity.caller.user + " lacks the permission to " +
                            (writes ? "read and write" : "read") +
                            (wanted.keys.empty() ? " any key" : " all keys of this request")};
  }

  std::optional<Refusal> show(Yield& yield, const Access& wanted,
                              const std::function<void(const MvccView&)>& look) {
    const replica::Reply reply = service_.executor().catch_up(yield, deadline());
    if (reply.how != replica::Ended::kDone) return no_leader();
    if (auto refusal = check(wanted)) return refusal;
    std::vector<KeyRange> readable;
    for (const access::Permission& one : permissions_of(identify(wanted.caller).caller)) {
      if (one.read) readable.push_back(one.keys);
    }
    std::ranges::sort(readable, {}, &KeyRange::key);
    replica::Group& group = *node_.group(node_.options().group);
    const auto& machine = etcd::machine_of(group);
    const Status shown = machine.scan(yield, [&](const auto& store, const auto& backend) {
      look(MvccView(store, backend, readable));
    });
    if (shown) return std::nullopt;
    if (is_abandoned(shown.error())) return Refusal{503, shown.error().detail};
    group.report_damage(shown.error());
    return Refusal{500, "the database cannot be read: " + shown.error().message()};
  }

  template <class Request, class Response>
  Written execute(Yield& yield, etcd::Method method, const Request& request, Response& response,
                  BytesView origin) {
    const auto answer = service_.executor().answer(
        yield, {method, request.SerializeAsString(), origin}, deadline());
    if (!answer.status.ok()) return {refusal_of(answer.status)};
    const bool parsed = response.ParseFromString(answer.response);
    PLUMB_ASSERT(parsed, "the machine answers with the response of the method");
    return {.revision = answer.revision};
  }

  std::optional<Refusal> grant(Yield& yield, BytesView origin, std::int64_t ttl,
                               std::int64_t& lease) {
    pb::LeaseGrantRequest request;
    request.set_ttl(ttl);
    pb::LeaseGrantResponse response;
    const auto refusal =
        execute(yield, etcd::Method::kLeaseGrant, request, response, origin).refusal;
    lease = response.id();
    // Even if the lease exists, no key has changed.
    return refusal && refusal->status == 504 ? no_leader() : refusal;
  }

  Clock& clock_;
  replica::Replica& node_;
  etcd::Service& service_;
};

}  // namespace

std::shared_ptr<Store> store_of(World& world, etcd::Node& node) {
  return std::make_shared<EtcdStore>(world.clock, node, node.service());
}

}  // namespace plumbline::browse
