#include "scenarios/stores/procedures/full_disks.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/hex.h"
#include "nodes/log/space.h"
#include "scenarios/stores/procedures/advisee.h"
#include "scenarios/stores/procedures/mvcc_calls.h"
#include "scenarios/stores/procedures/values.h"

namespace plumbline::procedures {
namespace {

constexpr Duration kCuredWithin = seconds(30);
constexpr Duration kFullAfter = seconds(3);  // of refused writes
constexpr std::uint64_t kLargeDiskFactor = 16;
// With shorter values, keys take most of the space, and a delete writes as much as it will free.
constexpr std::int64_t kTinyValueBytesMax = 100;
constexpr std::size_t kLongKeyBytes = 500;
constexpr std::size_t kKeysPerRequest = 32;
constexpr std::int64_t kBallastLease = 7;
constexpr Duration kBallastTtl = seconds(20);

class FullDisks {
 public:
  FullDisks(Yield& yield, const scenarios::ClientContext& context, Console& console)
      : yield_(yield), context_(context), console_(console) {}

  void run() {
    const bool are_equal = draw(3) == 0;
    const std::uint64_t spread = are_equal ? 1 : small_bytes_ >> draw(5);
    for (const Machine& one : site_.machines) resize(one, small_bytes_ + draw(spread));
    hands_.deploy(static_cast<std::size_t>(context_.scenario.cluster.nodes.low), false);
    if (!Advisee(console_, hands_).settle()) return;
    if (context_.slot.spec.value_bytes.low > kTinyValueBytesMax) {
      fill_and_cure(are_equal);
    } else if (is_mvcc()) {
      fill_and_empty_mvcc();
    } else {
      padding_ = kLongKeyBytes << draw(3);
      fill();
      delete_ballast();
      // A ring keeps each deleted key as a tombstone for a day, and these keys were its data.
      for (const Machine* const one : site_.in_service()) {
        if (site_.kind.is_ring()) resize(*one, kLargeDiskFactor * small_bytes_);
      }
    }
    for (const Machine* const one : site_.in_service())
      expect(one->clients.host + " is not ready", [&] {
        console_.rebuild_full_laggard();
        return has_disk_space(call(*one));
      });
    expect("it takes no write", [this] { return write(next_ballast()); });
    Advisee(console_, hands_).settle();
    for (const Machine* const one : site_.in_service())
      expect(one->clients.host + " still has " + log::Space::kNameInBooks, [&] {
        return site_.is_up(*one) &&
               site_.simulation.holdings(one->id)[log::Space::kNameInBooks] == 0;
      });
  }

 private:
  void fill_and_cure(bool are_equal) {
    fill();
    // Whatever the store has accepted can be rebuilt on a volume of the same size.
    if (are_equal) {
      for (std::vector<Machine*> left = smallest_first(); !left.empty();)
        start_empty(take_most_lagging(left), small_bytes_);
    }
    switch (draw(3)) {
      case 0: delete_ballast(); break;
      case 1: replace_disks(); break;
      default: replace_nodes(); break;
    }
  }

  bool is_mvcc() const { return std::string_view(site_.kind.name) == "mvcc"; }
  std::size_t draw(std::size_t below) {
    return context_.random.below(Key("full_disks.draw").with(draws_++), below);
  }
  Call call(const Machine& at) const {
    return {yield_, context_.world, at.clients, context_.world.clock.now() + seconds(1)};
  }

  void expect(const std::string& otherwise, const std::function<bool()>& holds) {
    if (console_.holds_within(kCuredWithin, holds) || console_.judge.has_objected()) return;
    std::string text = "a full store does not recover: " + otherwise + ".";
    for (const Machine* const one : site_.in_service()) text += " " + describe_disk(*one);
    for (const diagnosis::Finding& one : console_.status().diagnosis.findings)
      text += " " + sentence_of(one) + ".";
    console_.judge.object("full-recovers", text);
  }
  std::string describe_disk(const Machine& machine) const {
    std::map<std::string, std::uint64_t> by_ending;
    for (const auto& [path, name] : site_.simulation.disk(machine.id).names()) {
      if (!name.is_directory())
        by_ending[path.substr(path.find_last_of("./") + 1)] += name.file->reserved();
    }
    std::string text =
        machine.clients.host + " has " + std::to_string(capacity_.at(machine.id) >> 10) + " KiB";
    for (const auto& [ending, bytes] : by_ending) {
      if (bytes >= 16 << 10) text += ", " + ending + " " + std::to_string(bytes >> 10);
    }
    return text + ".";
  }
  std::vector<Machine*> smallest_first() const {
    std::vector<Machine*> all = site_.in_service();
    std::stable_sort(all.begin(), all.end(), [this](const Machine* a, const Machine* b) {
      return capacity_.at(a->id) < capacity_.at(b->id);
    });
    return all;
  }
  void resize(const Machine& machine, std::uint64_t bytes) {
    capacity_[machine.id] = bytes;
    site_.simulation.set_disk_capacity(machine.id, bytes);
  }

  // The keys fall into all partitions.
  std::string key_of(std::uint64_t n) const {
    std::string key = "k" + std::to_string(n % 10) + "-ballast" + std::to_string(n);
    while (key.size() < padding_) key += "-" + hex16(combine(n, key.size()));
    return key;
  }
  KeyChange next_ballast() const {
    return {key_of(written_), make_noise(written_, context_.slot.spec.value_bytes.low)};
  }
  bool succeeds_anywhere(const std::function<bool(const Call&)>& request) {
    return std::ranges::any_of(site_.in_service(),
                               [&](const Machine* one) { return request(call(*one)); });
  }
  bool write(const KeyChange& ballast) {
    return succeeds_anywhere([&](const Call& at) { return change_key(site_.kind, at, ballast); });
  }
  // Until the store refuses, or has twice as much as fits on a small disk.
  void fill() {
    const std::uint64_t most =
        2 * small_bytes_ / (context_.slot.spec.value_bytes.low + padding_ + 1);
    while (written_ < most &&
           console_.holds_within(kFullAfter, [this] { return write(next_ballast()); }))
      ++written_;
  }

  void delete_ballast() {
    for (std::uint64_t n = 0; n <= written_; ++n)
      expect("it refuses to delete key " + std::to_string(n),
             [&] { return write({key_of(n)}) || follow_refusal(); });
    // A controller drops history only until a majority has space, so a smaller volume stays full.
    const std::vector<Machine*> all = smallest_first();
    if (std::string_view(site_.kind.name) == "controller" &&
        capacity_.at(all[0]->id) < capacity_.at(all[1]->id))
      resize(*all[0], kLargeDiskFactor * small_bytes_);
    if (is_mvcc()) defragment_all();
  }

  // Whatever a delete has done, the store must still read. Returns false, for the next attempt.
  bool follow_refusal() {
    expect("it answers no read after a delete", [this] {
      return succeeds_anywhere([this](const Call& at) {
        return site_.kind.access(at, key_of(0), /*writes=*/false).has_value();
      });
    });
    if (!is_mvcc()) return false;
    for (const Machine* const one : site_.in_service()) compact_and_defragment(call(*one));
    return false;
  }

  // Returns the keys that the store may have, sorted. No other client has keys between them.
  std::vector<std::string> fill_mvcc(std::int64_t lease) {
    const std::size_t count = padding_ == 0 ? kKeysPerRequest : 2;
    std::vector<std::string> keys;
    for (bool has_space = true; has_space;) {
      const std::string value = *next_ballast().value;
      for (std::size_t i = 0; i < count; ++i) keys.push_back("/" + key_of(written_++));
      has_space = console_.holds_within(kFullAfter, [&] {
        return succeeds_anywhere(
            [&](const Call& at) { return put_all(at, std::span(keys).last(count), value, lease); });
      });
    }
    std::ranges::sort(keys);
    return keys;
  }

  // The operator compacts only when a delete is refused, and then tries half as many keys.
  void fill_and_empty_mvcc() {
    const auto how = static_cast<Deletion>(draw(3));
    padding_ = draw(2) == 0 ? 0 : kLongKeyBytes << draw(4);
    const std::int64_t lease = draw(3) == 0 ? kBallastLease : 0;
    const auto grant = [lease](const Call& at) { return grant_lease(at, lease, kBallastTtl); };
    if (lease != 0) expect("it grants no lease", [&] { return succeeds_anywhere(grant); });
    const std::vector<std::string> keys = fill_mvcc(lease);
    if (lease != 0) {
      succeeds_anywhere([lease](const Call& at) { return revoke_lease(at, lease); });
      console_.sleep(kBallastTtl);
    }
    const std::size_t most = how == Deletion::kSingleKeys ? kKeysPerRequest : keys.size();
    std::size_t count = most;
    for (std::span<const std::string> left = keys; !left.empty();
         count = std::min(2 * count, most)) {
      expect("it refuses to delete one of " + std::to_string(left.size()) + " keys", [&] {
        count = std::min(count, left.size());
        if (succeeds_anywhere(
                [&](const Call& at) { return delete_all(at, left.first(count), how); }))
          return true;
        count = (count + 1) / 2;
        return follow_refusal();
      });
      if (console_.judge.has_objected()) return;
      left = left.subspan(count);
    }
    defragment_all();
  }

  void defragment_all() {
    // A member that lags may be rebuilt only after the others have shrunk. So those do not wait.
    std::vector<Machine*> left = site_.in_service();
    for (const Machine* const one : site_.in_service())
      expect(one->clients.host + " cannot defragment", [&] {
        console_.rebuild_full_laggard();
        std::erase_if(left, [&](const Machine* any) { return compact_and_defragment(call(*any)); });
        return std::ranges::count(left, one) == 0;
      });
  }

  void start_empty(Machine& machine, std::uint64_t bytes) {
    if (console_.judge.has_objected()) return;
    site_.tell(machine, "starts on an empty disk");
    site_.empty(machine);
    resize(machine, bytes);
    site_.start(machine);
    expect(machine.clients.host + " gets no copy on its new disk", [&] {
      const Overview overview = console_.status();
      return is_ready(call(machine)) && overview.diagnosis.findings.empty() &&
             !overview.is_changing;
    });
  }

  // As the manual says, a node that lags gets its new disk first: a majority cannot count on it.
  Machine& take_most_lagging(std::vector<Machine*>& machines) {
    Overview overview = console_.status();
    Machine* const next = *std::ranges::min_element(
        machines, {}, [&](const Machine* one) { return overview.last_index[one->id]; });
    std::erase(machines, next);
    return *next;
  }

  // Clients go on writing, which must not use up the reserves of the nodes that are still small.
  void replace_disks() {
    for (std::vector<Machine*> small = smallest_first(); !small.empty();) {
      start_empty(take_most_lagging(small), kLargeDiskFactor * small_bytes_);
      fill();
    }
  }

  void replace_nodes() {
    const std::vector<Machine*> small = smallest_first();
    for (std::size_t i = small.size(); i < 2 * small.size(); ++i) {
      hands_.enlist(site_.machines.at(i));
      start_empty(site_.machines.at(i), kLargeDiskFactor * small_bytes_);
    }
    for (Machine* const old : small) {
      expect("it does not remove " + old->clients.host, [&] {
        console_.remove(old->node);
        const Overview overview = console_.status();
        return overview.best != nullptr && !overview.members.contains(old->node);
      });
      if (console_.judge.has_objected()) return;
      old->is_in_service = false;
      site_.empty(*old);
    }
  }

  Yield& yield_;
  const scenarios::ClientContext& context_;
  Console& console_;
  Site& site_ = console_.site;
  Hands hands_{console_, [this](std::size_t below) { return draw(below); }};
  const std::uint64_t small_bytes_ = context_.scenario.disk.capacity_kib.low << 10;
  std::map<NodeId, std::uint64_t> capacity_;
  std::uint64_t draws_ = 0;
  std::uint64_t written_ = 0;
  std::size_t padding_ = 0;  // Keys have at least this length.
};

}  // namespace

void operate_full_disks(Yield& yield, const scenarios::ClientContext& context, Console& console) {
  FullDisks(yield, context, console).run();
}

}  // namespace plumbline::procedures
