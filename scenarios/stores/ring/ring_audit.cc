#include "scenarios/stores/ring/ring_audit.h"

#include <algorithm>
#include <iterator>

#include "nodes/base/hash.h"
#include "nodes/base/percent.h"
#include "nodes/ring/codec.h"

namespace plumbline::scenarios {
namespace {

constexpr std::size_t kShownKeyBytes = 40;

class WatchedCarrier final : public ring::Carrier {
 public:
  using Watch = std::function<void(NodeId to, BytesView payload)>;

  WatchedCarrier(std::unique_ptr<ring::Carrier> carrier, Watch watch)
      : carrier_(std::move(carrier)), watch_(std::move(watch)) {}

  void set_addresses(NodeId node, const hash_ring::Addresses& addresses) override {
    carrier_->set_addresses(node, addresses);
  }
  void send(NodeId to, MessageLabel label, Bytes message) override {
    watch_(to, message);
    carrier_->send(to, label, std::move(message));
  }

 private:
  const std::unique_ptr<ring::Carrier> carrier_;
  const Watch watch_;
};

}  // namespace

std::unique_ptr<ring::Node> RingAudit::make_node(World& world, ring::Options options,
                                                 ring::Parts parts) {
  const NodeId self = world.self;
  options_ = options;
  has_discovery_ = parts.discovery != nullptr;
  parts.storage = with_mirror(
      std::move(parts.storage), disks_[self],
      {.is_damaged = [this, self] { return cluster_.disk_was_damaged(self); },
       .begin_write = [this, self](const auto& rows) { begin_write(self, rows); },
       .differs = [this, self](const auto& what) { object("storage-keeps-rows", self, what); }});
  parts.carrier = std::make_unique<WatchedCarrier>(
      std::move(parts.carrier),
      [this, self](NodeId to, BytesView payload) { check_message(self, to, payload); });
  auto node = std::make_unique<ring::Node>(world, std::move(options), std::move(parts));
  node->processor().on_begin(
      [this, self](const Bytes& key, bool writes) { return begin_operation(self, key, writes); });
  running_[self] = {.node = node.get(), .started = cluster_.now()};
  return node;
}

void RingAudit::object(const char* property, NodeId node, const std::string& what) const {
  fail_(property, name_of(node) + " " + what);
}

std::string RingAudit::name_copy(const Bytes& key, const Version& version) {
  return "version " + std::to_string(version.time) + "." + std::to_string(version.counter) +
         " of the key " + encode_percent(key.substr(0, kShownKeyBytes));
}

RingAudit::Version RingAudit::KeyFacts::acknowledged_before(TrueTime time) const {
  const auto later = acknowledged.lower_bound(time);
  return later == acknowledged.begin() ? Version() : std::prev(later)->second;
}

RingAudit::KeyFacts& RingAudit::facts_of(const Bytes& key) {
  const auto [place, is_new] = keys_.try_emplace(key);
  if (is_new) place->second.position = options_.hash(key);
  return place->second;
}

RingAudit::ViewFacts& RingAudit::facts_of(const ring::View& view) {
  std::uint64_t hash = mix(view.record.epoch);
  for (const auto& [disk, node] : view.disks) hash = combine(hash, disk);
  return views_.try_emplace(hash, ViewFacts{cluster_.now(), {}}).first->second;
}

const quorum::Plan& RingAudit::plan_of(const Bytes& key, std::uint64_t epoch) {
  return epochs_.at(epoch).layout.plan_of(facts_of(key).position);
}

bool RingAudit::has(NodeId node, const Bytes& key, const Version& version) {
  const auto& copies = disks_[node].copies();
  const auto held = copies.find(key);
  if (held != copies.end()) return held->second.copy.version >= version;
  return !version.node || is_deleted_for_good(key, version);
}

bool RingAudit::is_deleted_for_good(const Bytes& key, const Version& version) {
  const std::set<Version>& tombstones = facts_of(key).tombstones;
  const auto next = tombstones.lower_bound(version);
  return next != tombstones.end() && next->time < floor_;
}

void RingAudit::begin_write(NodeId node, const std::vector<ring::Row>& rows) {
  DiskMirror& disk = disks_[node];
  std::optional<ring::State> state_before;
  bool adds_copies = false;
  for (const ring::Row& row : rows) {
    if (row.name == ring::kStateRow) state_before = disk.state();
    const bool is_copy = row.name.starts_with(ring::kCopiesBegin);
    if (!is_copy && !row.name.starts_with(ring::kHintsBegin)) continue;
    const std::optional<Bytes> stored = row.value ? row.value : disk.durable(row.name);
    const auto entry = stored ? ring::decode_entry(*stored) : std::nullopt;
    if (!entry) continue;
    if (is_copy) {
      if (row.value) {
        check_new_copy(node, *entry);
      } else {
        check_removed_copy(node, *entry);
      }
    }
    if (!is_copy && !row.value) check_removed_hint(node, row.name, *entry);
    adds_copies = adds_copies || (is_copy && row.value);
  }
  disk.begin_write(rows);
  if (state_before) note_state(node, *state_before);
  const auto count = disk.rows().find(ring::kWritesRow);
  if (adds_copies && (count == disk.rows().end() || count->second == disk.durable(count->first))) {
    object("old-copy-is-noticed", node, "stores copies without counting the write");
  }
}

void RingAudit::check_message(NodeId from, NodeId to, BytesView payload) {
  const std::optional<ring::Message> message = ring::decode_message(payload);
  if (!message) return object("honest-answers", from, "sends a message that no node can read");
  if (message->clock) clocks_[from] = std::max(clocks_[from], *message->clock);
  if (message->kind == ring::Message::Kind::kWrite) {
    for (const ring::Entry& entry : message->entries) check_date(from, entry);
  }
  if (message->kind == ring::Message::Kind::kReport) {
    compare_memory(from);
    check_report(from, to, message->report);
  } else if (message->is_answer()) {
    check_answer(from, to, *message);
  } else if (message->kind != ring::Message::Kind::kView) {
    note_question(from, to, *message);
  }
}

void RingAudit::compare_memory(NodeId node) {
  const DiskMirror& disk = disks_[node];
  const ring::LocalKVRepo& local = running_.at(node).node->local();
  const bool is_durable =
      disk.is_writing()
          ? ring::decode_state(disk.durable(ring::kStateRow).value_or("")) == local.state()
          : disk.state() == local.state();
  if (!is_durable) object("memory-equals-disk", node, "acts on a state that is not on its disk");
  if (disk.is_writing() || !local.digests().is_complete()) return;
  if (std::exchange(running_.at(node).compared, disk.changes()) == disk.changes()) return;
  std::vector<std::uint64_t> sums(local.layout().ranges().size());
  std::uint64_t pairs = 0;
  for (const auto& [key, held] : disk.copies()) {
    sums[local.layout().index_of(ring::position_in(held.row))] += held.digest;
    pairs += held.copy.value ? 1 : 0;
  }
  const ring::Digests::Totals& totals = local.digests().totals();
  bool is_equal = totals.pairs == pairs && totals.tombstones == disk.copies().size() - pairs;
  for (std::size_t range = 0; range < sums.size(); ++range) {
    is_equal = is_equal && sums[range] == local.digests().of_range(range);
  }
  if (!is_equal) object("memory-equals-disk", node, "has digests that do not match its copies");
}

}  // namespace plumbline::scenarios
