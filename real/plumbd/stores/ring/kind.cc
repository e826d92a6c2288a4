#include "real/plumbd/stores/ring/kind.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/discovery/node.h"
#include "nodes/ring/storage.h"
#include "nodes/service/raft_front/raft_front.h"
#include "real/console/routes.h"
#include "real/plumbd/replica_process.h"
#include "real/plumbd/stores/ring/discovery_flags.h"
#include "real/plumbd/stores/ring/ring_process.h"

namespace plumbline::process {
namespace {

constexpr std::size_t kRingPageBytes = 1 << 20;

void add_ring_command(CommandLine& line) {
  const auto console = std::make_shared<ConsoleFlags>(ConsoleFlags{line.console_files});
  const auto run = [console](RingFlags flags) {
    flags.console = *console;
    return run_ring(flags);
  };
  add_mode_flag(line.add<RingFlags>("ring", "Run a node of a hash ring, which has no leader", run),
                *console);
}

Status read_ring(Yield& yield, World& world, salvage::Report& report) {
  const auto storage = ring::make_disk_storage(world);
  const Status opened = storage->open(yield);
  if (!storage->abandoned().empty()) report.add_line("set aside", storage->abandoned());
  const auto stored = opened ? storage->read(yield, ring::kStateRow) : opened.error();
  if (!stored) return stored.error();
  if (const std::optional<Bytes>& bytes = *stored) {
    const auto state = ring::decode_state(*bytes);
    if (!state)
      return Error{Errc::kInvalid,
                   "the data was written by another version of the program; use that version"};
    const hash_ring::Record& record = state->view.record;
    std::string members;
    for (const NodeId node : record.nodes())
      members += (members.empty() ? "node " : ", node ") + std::to_string(node.value);
    report.add_line("identity", record.identity != 0 ? hex16(record.identity) : "unknown");
    report.add_line("protocol", std::to_string(record.protocol));
    report.add_line("members", members);
    report.add_line("settings", describe(record.settings));
    report.add_line("epoch", std::to_string(record.epoch));
    report.add_line("whole", state->whole ? "yes" : "no, it waits to be refilled");
  }
  std::uint64_t copies = 0;
  for (Bytes from = ring::kCopiesBegin; from != ring::kHintsEnd;) {
    const auto page = storage->scan(yield, from, ring::kHintsEnd, kRingPageBytes);
    if (!page) return page.error();
    for (const ring::Row& row : page->rows) copies += row.name < ring::kCopiesEnd ? 1 : 0;
    from = page->until;
  }
  report.add_line("copies", std::to_string(copies));
  return {};
}

Status inspect_ring(Yield& yield, World& world, salvage::Report& report) {
  Status read = read_ring(yield, world, report);
  if (read || read.error().code != Errc::kCorrupt) return read;
  report.add_damage(salvage::without_advice(read.error()));
  return {};
}

Result<std::string> take_ring_data_back(Disk& disk) {
  const Result<bool> taken = ring::take_back_copies(Yield::never(), disk);
  if (!taken) return taken.error();
  if (!*taken)
    return Error{Errc::kInvalid,
                 "this node has set no data aside; start it, and see `plumbctl status`"};
  return std::string(
      "The node has its earlier data again, and has set the later data aside. The same command "
      "undoes this.\n"
      "Start the node, and follow the advice of `plumbctl status`.\n");
}

void add_discovery_command(CommandLine& line) {
  line.add<DiscoveryFlags>("discovery", "Run the service that keeps the members of hash rings",
                           [](const auto& flags) { return run_or_refuse(understand(flags)); });
}

struct DiscoveryDriver final : Driver {
  using Driver::Driver;

  std::unique_ptr<replica::Replica> make_node(World& world,
                                              replica::ReplicaOptions options) override {
    auto node = discovery::make_member(
        world, std::move(options),
        {settings().discovery_api_key, &host().machine.tls_world(), settings().origins()});
    // For `plumbctl status`.
    console::serve_site(service::front_of(*node)->http(), world, console::site_of(world, *node),
                        {.mode = console::Mode::kOff, .logbook = settings().console.logbook});
    return node;
  }
};

}  // namespace

const StoreKind kRingKind{
    .name = "ring",
    .add_command = add_ring_command,
    .inspect = inspect_ring,
    .recovery_refusal =
        "is of a hash ring, which has no log to recover; start the node with "
        "`plumbd ring`, and the other nodes refill it",
    .take_back = take_ring_data_back,
};

const StoreKind kDiscoveryKind{
    .name = "discovery",
    .add_command = add_discovery_command,
    .calls_servers = true,
    .admin_secret = [](const ReplicaSettings& all) { return all.discovery_api_key; },
    .make_driver = make_driver<DiscoveryDriver>,
};

}  // namespace plumbline::process
