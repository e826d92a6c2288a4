#include <algorithm>

#include "nodes/replica/defaults.h"
#include "nodes/ring/backup.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/discovery/node.h"
#include "nodes/ring/http/http.h"
#include "nodes/ring/node.h"
#include "nodes/ring/peers.h"
#include "nodes/ring/repair.h"
#include "nodes/world/address.h"
#include "scenarios/stores/procedures/process.h"
#include "scenarios/stores/procedures/store_kind.h"

namespace plumbline::procedures {
namespace {

class RingProcess final : public Process {
 public:
  RingProcess(Site& site, Machine& machine, World& world) : Process(site, machine, world) {
    World& own = listen_as(unit().node);
    const bool is_empty = site.simulation.disk(machine.id).names().empty();
    if (is_empty && site.ring_audit != nullptr) site.ring_audit->expect_loss(own.self);
    if (machine.program == Machine::Program::kInit) {
      storage_ = ring::make_disk_storage(own, kSmallEngine);
      begin([this, &own](Yield& yield) {
        return end_init(ring::create_ring(yield, own, *storage_, read_flags()), [&] {
          const auto row = storage_->read(yield, ring::kRestoredRow);
          const auto ring = row ? ring::restored_ring_in(*row, {}) : row.error();
          return ring ? *ring : 0;
        });
      });
      return;
    }
    ring::Parts parts{ring::make_disk_storage(own, kSmallEngine),
                      std::make_unique<Carrier>(*this, own),
                      ring::make_http_controller(own, {.listen = machine.clients}), nullptr};
    if (has_discovery())
      parts.discovery = ring::make_http_discovery(own, {site.discovery->clients}, "ring", "");
    begin([this, is_empty](Yield&) {
      if (is_empty && !unit().no_bootstrap) note_survivors();
      return Status();
    });
    node_ = site.ring_audit != nullptr
                ? site.ring_audit->make_node(own, read_flags(), std::move(parts))
                : std::make_unique<ring::Node>(own, read_flags(), std::move(parts));
  }

  std::uint64_t store() const override {
    return has_discovery() ? record().ring : record().identity;
  }
  bool is_on_purpose() const override { return node_ && node_->local().is_restored(); }
  std::uint64_t rival() const override { return node_ ? node_->peers().rival() : 0; }
  bool counts(NodeId member) const override {
    return find_member(record().members, member) != nullptr;
  }
  bool is_only_voter() const override { return record().members.size() <= 1; }
  bool has_quorum() const override {
    const auto serves = [this](const auto& one) { return node_->repair().is_serving(one.node); };
    return node_ && node_->local().state().whole &&
           2 * (std::ranges::count_if(record().members, serves) + 1) > std::ssize(record().members);
  }

 private:
  struct Carrier final : ring::MessageCarrier {
    Carrier(RingProcess& process, World& world)
        : MessageCarrier(world.transport), process(process) {}

    void set_addresses(NodeId node, const hash_ring::Addresses& addresses) override {
      if (const auto address = parse_address(addresses.peers)) process.set_peer(node, *address);
    }
    bool has_double_at(Yield& yield, const hash_ring::Addresses& addresses) override {
      const auto address = parse_address(addresses.peers);
      return address && process.has_double_at(yield, *address);
    }

    RingProcess& process;
  };

  const hash_ring::Record& record() const { return node_ ? node_->local().record() : no_record_; }
  bool has_discovery() const { return site_.discovery != nullptr && !machine().is_staging; }

  ring::Options read_flags() {
    ring::Options options;
    startup::Book peers = unit().peers;
    peers[node()] = {unit().name, kPeerPort};
    for (const auto& [number, address] : peers) {
      options.founders.push_back({number, "n" + std::to_string(number.value), 1});
      if (number == node()) options.self = options.founders.back();
      options.book[number].peers = text_of(address);
    }
    options.addresses = {text_of(peers[node()]), text_of(machine().clients)};
    options.waits_for_ring = unit().no_bootstrap;
    options.expected_ring = unit().expected;
    if (unit().joins) {
      for (const Machine* const one : site_.in_service())
        options.listed.push_back(text_of(one->clients));
    }
    options.points = 8;
    options.timeout = seconds(1);
    options.listen_first = ring::kListenFirst;
    options.notice = notices();
    options.advised = advice();
    if (unit().restore) options.backup = machine::copied(unit().restore->bytes);
    return options;
  }

  const hash_ring::Record no_record_ = {};
  std::unique_ptr<ring::Storage> storage_;  // of `plumbd init`, which has no node
  std::unique_ptr<ring::Node> node_;
};

}  // namespace

std::unique_ptr<Node> make_ring_process(Site& site, Machine& machine, World& world) {
  if (&machine != site.discovery) return std::make_unique<RingProcess>(site, machine, world);
  replica::ReplicaOptions options = replica::store_defaults();
  options.self = ReplicaId(1);
  options.members = {{options.self, world.self}};
  options.log.identity = {.cluster = 1, .node = world.self};
  options.log.segment_bytes = 64 << 10;
  options.client_address = machine.clients;
  return discovery::make_node(world, std::move(options), "");
}

}  // namespace plumbline::procedures
