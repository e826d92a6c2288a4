#include <map>
#include <string>
#include <utility>

#include "scenarios/stores/etcd/clients/store_loop.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

using checker::Value;
using checker::mvcc::Compare;
using checker::mvcc::KeyValue;
using checker::mvcc::KvResponse;
using checker::mvcc::Relation;
using checker::mvcc::SortBy;
using checker::mvcc::Target;

// How far back clients read and compact.
constexpr std::uint64_t kPastMax = 30;

// R-etcd-3, 4, 7, 8, 18, 19, 21: all that a client of the key space can ask for, on keys that all
// clients share.
class MvccClient : public StoreLoop {
 public:
  explicit MvccClient(ClientContext context) : StoreLoop(context) {}

 private:
  struct Seen {
    std::int64_t mod = 0;
    Value value = "";
  };

  void act(Yield& yield) override {
    const WorkloadSpec& spec = context_.slot.spec;
    past_ = past(draw("mvcc.past", kPastMax));
    const std::uint64_t kind = draw("workload.kind", 1'000'000);
    const auto reads = static_cast<std::uint64_t>(spec.read_ppm);
    const auto transactions = static_cast<std::uint64_t>(spec.cas_ppm);
    if (kind < reads) {
      read(yield);
    } else if (kind < reads + transactions) {
      note(ask(yield, transaction()));
    } else {
      write(yield);
    }
  }

  void read(Yield& yield) {
    switch (draw("mvcc.read", 8)) {
      case 0: return read_pages(yield);
      case 1: return read_past(yield);
      case 2: return read_here(yield);
      case 3: return note(ask(yield, sorted()));
      default: return note(ask(yield, range(chosen())));
    }
  }

  // R-etcd-4: all pages show the same revision.
  void read_pages(Yield& yield) {
    KvRequest page = range(all_keys());
    page.limit = 1 + static_cast<std::int64_t>(draw("mvcc.limit", 3));
    std::string next;
    KvResponse response = ask(yield, page);
    while (response.more && !response.kvs.empty()) {
      next = std::string(response.kvs.back().key) + '\0';
      page.keys.key = next;
      if (page.revision == 0) page.revision = newest();
      response = ask(yield, page);
    }
  }

  void read_past(Yield& yield) {
    KvRequest request = range(all_keys());
    request.revision = past_;
    ask(yield, request);
  }

  // From what one server has; mostly another one than before.
  void read_here(Yield& yield) {
    store_.client().move_to(draw("mvcc.server", context_.servers.size()));
    KvRequest request = range(all_keys());
    request.serializable = may_read_locally();
    request.count_only = draw("mvcc.count", 4) == 0;
    ask(yield, request);
  }

  KvRequest sorted() const {
    KvRequest request = range(all_keys());
    request.sort = static_cast<SortBy>(draw("mvcc.sort", 5));
    request.descend = draw("mvcc.descend", 2) == 0;
    request.limit = static_cast<std::int64_t>(draw("mvcc.limit", 4));
    request.keys_only = draw("mvcc.keys_only", 4) == 0;
    const std::uint64_t filter = draw("mvcc.filter", 4);
    if (filter == 0) request.min_mod = past_;
    if (filter == 1) request.max_create = past_;
    return request;
  }

  void write(Yield& yield) {
    KvRequest request = put(chosen());
    switch (draw("mvcc.write", 12)) {
      case 0: return compact(yield, past_);
      case 1:
        request.kind = RequestKind::kDelete;
        request.keys = {key(chosen()), all_keys().end};
        break;
      case 2: request.kind = RequestKind::kDelete; break;
      default: break;
    }
    request.prev_kv = draw("mvcc.prev", 3) == 0;
    ask(yield, request);
  }

  KvRequest transaction() const {
    const std::uint64_t a = chosen();
    KvRequest txn{.kind = RequestKind::kTxn};
    switch (draw("mvcc.txn", 5)) {
      // Changes two keys if one is as it was.
      case 0:
      case 1:
        txn.compares = {{Target::kMod, Relation::kEqual, {key(a), {}}, seen(a).mod}};
        txn.then = {put(a), put(a + 1, 1), range(a)};
        txn.otherwise = {range(a), range(a + 1)};
        return txn;
      // Writes three keys at once, and reads them among others.
      case 2: txn.then = {put(a), put(a + 1, 1), range(all_keys()), put(a + 2, 2)}; return txn;
      case 3: return nested();
      default: return with_past();
    }
  }

  KvRequest nested() const {
    const std::uint64_t a = chosen();
    KvRequest inner{.kind = RequestKind::kTxn};
    inner.compares = {{Target::kVersion, Relation::kEqual, {key(a + 1), {}}, 0}};
    inner.then = {put(a + 1, 1)};
    inner.otherwise = {{.kind = RequestKind::kDelete, .prev_kv = true, .keys = {key(a + 1), {}}}};
    KvRequest txn{.kind = RequestKind::kTxn};
    txn.compares = {{Target::kValue, Relation::kNotEqual, {key(a), {}}, seen(a).value},
                    {Target::kCreate, Relation::kLess, all_keys(), newest() + 1}};
    txn.then = {put(a), inner};
    txn.otherwise = {inner, range(a)};
    return txn;
  }

  // Its second range may be of a revision that is compacted by then: it must fail as a whole.
  KvRequest with_past() const {
    const std::uint64_t a = chosen();
    KvRequest before = range(all_keys());
    before.revision = past_;
    KvRequest txn{.kind = RequestKind::kTxn};
    const bool writes = context_.scenario.option("past_writes") != 0 && draw("mvcc.change", 2) == 0;
    txn.then = {writes ? put(a) : range(a), before};
    return txn;
  }

  Seen seen(std::uint64_t number) const {
    const auto found = seen_.find(key(number));
    return found == seen_.end() ? Seen{} : found->second;
  }

  // So that a fair share of the compares holds.
  void note(const KvResponse& response) {
    for (const KeyValue& kv : response.kvs) {
      if (!kv.value.is_nil()) seen_[std::string(kv.key)] = {kv.mod_revision, kv.value};
    }
    for (const KvResponse& inner : response.responses) note(inner);
  }

  std::int64_t past_ = 1;  // a revision, for this operation
  std::map<std::string, Seen> seen_;
};

}  // namespace

std::unique_ptr<Node> make_mvcc_client(ClientContext context) {
  return std::make_unique<MvccClient>(context);
}

}  // namespace plumbline::scenarios
