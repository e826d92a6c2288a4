#include "tests/bench/kubernetes_mix.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "nodes/base/hash.h"

namespace plumbline::bench {
namespace {

constexpr std::uint64_t kApiServers = 3;
constexpr std::size_t kObjectBytes = 2048;
constexpr std::int64_t kObjectsPerPage = 500;

Bytes prefix_of(std::uint64_t kind) { return "/registry/kind" + std::to_string(kind) + "/"; }

// A put of this key ends the watches of its kind. Lists end before it.
Bytes last_key_of(std::uint64_t kind) { return prefix_of(kind) + "~"; }

}  // namespace

KubernetesMix::KubernetesMix(StoreClients& clients, std::uint64_t objects)
    : clients_(clients), revisions_(objects) {}

void KubernetesMix::update(const EtcdCall& call, std::uint64_t object) {
  const Bytes key = prefix_of(object % kKinds) + "default/object-" + std::to_string(object);
  etcdserverpb::TxnRequest txn;
  etcdserverpb::Compare& unchanged = *txn.add_compare();
  unchanged.set_key(key);
  unchanged.set_target(etcdserverpb::Compare::MOD);
  etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(key);
  put.set_value(make_value(kObjectBytes));
  txn.add_failure()->mutable_request_range()->set_key(key);
  std::int64_t& known = revisions_[object];
  for (bool is_written = false; !is_written;) {
    unchanged.set_mod_revision(known);
    const auto response = parsed<etcdserverpb::TxnResponse>(call(kTxn, txn.SerializeAsString()));
    is_written = response.succeeded();
    known =
        std::max(known, is_written ? response.header().revision()
                                   : response.responses(0).response_range().kvs(0).mod_revision());
  }
  newest_ = std::max(newest_, known);
}

void KubernetesMix::begin_watches(const std::vector<Address>& servers) {
  watchers_.resize(kApiServers * kKinds);
  for (std::size_t i = 0; i < watchers_.size(); ++i) {
    watchers_[i].kind = i % kKinds;
    const Address& server = servers[i / kKinds % servers.size()];
    clients_.world().tasks.spawn(
        "watcher", [this, server, i](Yield& yield) { watch(yield, server, watchers_[i]); });
  }
  clients_.wait_until("creating watches",
                      [this] { return std::ranges::all_of(watchers_, &Watcher::revision); });
  to_compact_ = newest_;
}

void KubernetesMix::watch(Yield& yield, const Address& server, Watcher& watcher) {
  http2::Client client(clients_.world(), server);
  http2::ClientCall call = client.begin(yield, kWatch);
  const Bytes last = last_key_of(watcher.kind);
  etcdserverpb::WatchRequest request;
  etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key(prefix_of(watcher.kind));
  create.set_range_end(last + '\0');
  create.set_start_revision(newest_ + 1);
  create.set_prev_kv(true);
  call.write(yield, request.SerializeAsString());
  while (!watcher.has_ended) {
    const std::optional<Bytes> message = call.read(yield);
    if (!message) give_up("a watch has ended: " + call.wait_for_status(yield).message);
    const auto response = parsed<etcdserverpb::WatchResponse>(*message);
    if (response.canceled()) give_up("a watch was cancelled: " + response.cancel_reason());
    if (response.created()) watcher.revision = create.start_revision() - 1;
    for (const Bytes& bytes : response.events()) {
      const auto event = parsed<etcdserverpb::Event>(bytes);
      watcher.revision = event.kv().mod_revision();
      watcher.has_ended = event.kv().key() == last;
    }
  }
}

void KubernetesMix::operate(const EtcdCall& call, std::uint64_t number) {
  const std::uint64_t objects = revisions_.size();
  const std::uint64_t of_one_kind = objects / kKinds;
  if (number % objects == 0) return compact(call);
  if (number % of_one_kind == 1) return list(call, number / of_one_kind % kKinds);
  update(call, mix(number) % objects);
}

void KubernetesMix::list(const EtcdCall& call, std::uint64_t kind) {
  const std::int64_t since = listed_at_.emplace_back(newest_);
  etcdserverpb::RangeRequest request;
  request.set_key(prefix_of(kind));
  request.set_range_end(last_key_of(kind));
  request.set_limit(kObjectsPerPage);
  std::uint64_t listed = 0;
  for (;;) {
    const auto page =
        parsed<etcdserverpb::RangeResponse>(call(kRange, request.SerializeAsString()));
    listed += page.kvs_size();
    if (!page.more()) break;
    request.set_key(page.kvs().rbegin()->key() + '\0');
    if (request.revision() == 0) request.set_revision(page.header().revision());
  }
  if (listed * kKinds != revisions_.size())
    give_up("a list has " + std::to_string(listed) + " objects");
  listed_at_.erase(std::ranges::find(listed_at_, since));
}

// Like an API server, it compacts up to the revision of its last turn. That was minutes ago there,
// but not here, so it spares what a watcher or a list still needs.
void KubernetesMix::compact(const EtcdCall& call) {
  std::int64_t revision = std::exchange(to_compact_, newest_);
  for (const Watcher& watcher : watchers_) revision = std::min(revision, watcher.revision);
  for (const std::int64_t since : listed_at_) revision = std::min(revision, since);
  if (revision <= compacted_ || std::exchange(is_compacting_, true)) return;
  etcdserverpb::CompactionRequest request;
  request.set_revision(compacted_ = revision);
  call(kCompact, request.SerializeAsString());
  is_compacting_ = false;
}

void KubernetesMix::end_watches(const Address& server) {
  etcdserverpb::TxnRequest txn;
  for (std::uint64_t kind = 0; kind < kKinds; ++kind) {
    txn.add_success()->mutable_request_put()->set_key(last_key_of(kind));
  }
  const http2::Reply reply = clients_.call(server, kTxn, txn.SerializeAsString());
  if (!reply.status.ok()) give_up("the last update has failed: " + reply.status.message);
  clients_.wait_until("watches",
                      [this] { return std::ranges::all_of(watchers_, &Watcher::has_ended); });
}

}  // namespace plumbline::bench
