#include "tests/bench/partitions_load.h"

#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"

namespace plumbline::bench {
namespace {

constexpr Duration kOperationMax = seconds(10);

std::vector<std::string> split_flags(std::uint64_t partitions) {
  // The benchmark splits a large partition itself.
  std::vector<std::string> flags{"--partition-mib-max=100000"};
  for (std::uint64_t i = 1; i < partitions; ++i)
    flags.push_back("--split-at=" + key_of(i * kKeys / partitions));
  return flags;
}

}  // namespace

Bytes key_of(std::uint64_t number) { return "k" + std::to_string(kKeys + number); }

Bytes random_value(std::uint64_t seed, std::size_t bytes) {
  Bytes value;
  while (value.size() < bytes) append_number(value, combine(mix(seed), value.size()));
  return value;
}

PartitionedStore::PartitionedStore(std::uint32_t nodes, std::uint64_t partitions)
    : servers(Product::kPartitions, scratch.path(), nodes), partitions_(partitions) {
  servers.start(split_flags(partitions));
  partition::Client::Options options{.servers = servers.addresses(), .attempt = kOperationMax};
  options.servers.resize(3);  // a node without replicas knows no leaders
  for (std::size_t i = 0; i < kConnections; ++i)
    connections_.emplace_back(clients.world(), options);
  wait_for_leaders();
}

std::vector<mkv::Partition> PartitionedStore::wait_for_leaders() {
  std::vector<mkv::Partition> all;
  Load(clients, 1, kConnections, [&](Yield& yield, std::uint64_t i) {
    clients.world().tasks.sleep_until(yield, in(milliseconds(i == 0 ? 500 : 0)));
    all = connections_[i].list(yield, in(kOperationMax));
    return all.size() == partitions_ &&
           std::all_of(all.begin(), all.end(), [](const auto& one) { return one.leader() != 0; });
  }).finish();
  return all;
}

bool PartitionedStore::put(Yield& yield, std::uint64_t number, const std::vector<Bytes>& keys,
                           std::size_t value_bytes) {
  mkv::UpsertRequest request;
  for (const Bytes& key : keys) {
    mkv::Item& item = *request.add_items();
    item.set_key(key);
    item.set_value(random_value(hash_bytes(key, number), value_bytes));
  }
  partition::Client& client = connections_[number % kConnections];
  return client.upsert(yield, request, in(kOperationMax)).response.status() == mkv::SUCCESS;
}

bool PartitionedStore::get(Yield& yield, std::uint64_t number, const Bytes& key) {
  partition::Client& client = connections_[number % kConnections];
  return client.get(yield, key, in(kOperationMax)).fate == partition::Outcome::Fate::kAnswered;
}

Load::Operation PartitionedStore::random_puts(std::size_t value_bytes) {
  return [this, value_bytes](Yield& yield, std::uint64_t i) {
    return put(yield, i, {key_of(mix(i) % kKeys)}, value_bytes);
  };
}

Load::Operation PartitionedStore::control_flood() {
  const auto flooded = std::make_shared<std::deque<http2::Client>>();
  for (const Address& server : servers.addresses()) {
    mkv::Partitions found;
    found.ParseFromString(clients.call(server, "/mkv.DataPlane/Locate", {}).message);
    const Result<Address> control = parse_address(found.control());
    if (!control) give_up(text_of(server) + " does not name its control service");
    flooded->emplace_back(clients.world(), *control);
  }
  return [this, flooded](Yield& yield, std::uint64_t i) {
    const http2::Reply reply = (*flooded)[i % flooded->size()].call(
        yield, "/mkv.ControlPlane/ListPart", {}, {.deadline = in(kOperationMax)});
    return reply.status.ok() || reply.status.code == http2::GrpcCode::kResourceExhausted;
  };
}

double PartitionedStore::control(const std::string& method, const Bytes& request) {
  const auto begun = Steady::now();
  clients.run(method, [&](Yield& yield) {
    const http2::Reply reply =
        connections_.front().control(yield, method, request, in(seconds(600)));
    if (!reply.status.ok()) give_up(method + " has failed: " + reply.status.message);
  });
  return 1000 * seconds_since(begun);
}

}  // namespace plumbline::bench
