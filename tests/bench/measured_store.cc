#include "tests/bench/measured_store.h"

#include <functional>
#include <memory>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "nodes/base/hash.h"
#include "tests/bench/kubernetes_mix.h"

namespace plumbline::bench {
namespace {

namespace pb = etcdserverpb;

constexpr std::size_t kValueBytes = 256;
constexpr std::uint64_t kKeysPerTxn = 100;
constexpr double kWaitSecondsMax = 300;

Bytes key_of(std::uint64_t number) {
  std::string digits = std::to_string(number);
  return "key" + std::string(10 - digits.size(), '0') + digits;
}

void set_key_and_value(pb::PutRequest& put, std::uint64_t key) {
  put.set_key(key_of(key));
  put.set_value(make_value(kValueBytes));
}

Bytes put_of(std::uint64_t key) {
  pb::PutRequest put;
  set_key_and_value(put, key);
  return put.SerializeAsString();
}

Bytes puts_from(std::uint64_t first) {
  pb::TxnRequest txn;
  for (std::uint64_t key = first; key < first + kKeysPerTxn; ++key) {
    set_key_and_value(*txn.add_success()->mutable_request_put(), key);
  }
  return txn.SerializeAsString();
}

Bytes get_of(std::uint64_t key) {
  pb::RangeRequest get;
  get.set_key(key_of(key));
  return get.SerializeAsString();
}

template <class Operate>
EtcdOperation on_random_keys(std::uint64_t keys, Operate operate) {
  return [keys, operate](const EtcdCall& call, std::uint64_t number) {
    operate(call, mix(number + 1) % keys);
  };
}

void swap_key(const EtcdCall& call, std::uint64_t key) {
  pb::TxnRequest txn;
  pb::Compare& unchanged = *txn.add_compare();
  unchanged.set_key(key_of(key));
  unchanged.set_target(pb::Compare::MOD);
  set_key_and_value(*txn.add_success()->mutable_request_put(), key);
  txn.add_failure()->mutable_request_range()->set_key(key_of(key));
  for (auto found = parsed<pb::RangeResponse>(call(kRange, get_of(key)));;) {
    unchanged.set_mod_revision(found.kvs().empty() ? 0 : found.kvs(0).mod_revision());
    const auto response = parsed<pb::TxnResponse>(call(kTxn, txn.SerializeAsString()));
    if (response.succeeded()) return;
    found = response.responses(0).response_range();
  }
}

template <class Condition>
void poll_until(StoreClients& clients, const char* what, const Condition& condition) {
  for (const auto begun = Steady::now(); !condition(); clients.pass(0.001)) {
    if (seconds_since(begun) > kWaitSecondsMax) give_up(std::string("no end of ") + what);
  }
}

// What all watchers have received.
struct Watched {
  std::uint64_t created = 0;
  std::uint64_t ended = 0;
  std::uint64_t events = 0;
  Steady::time_point put_at;
  std::vector<double> delays_ms;  // of each response since `put_at`
};

void watch_first_key(Yield& yield, World& world, const Address& server, std::uint64_t events,
                     Watched& all) {
  http2::Client client(world, server);
  http2::ClientCall call = client.begin(yield, kWatch);
  pb::WatchRequest request;
  request.mutable_create_request()->set_key(key_of(0));
  call.write(yield, request.SerializeAsString());
  for (std::uint64_t received = 0; received < events;) {
    const std::optional<Bytes> message = call.read(yield);
    if (!message) give_up("a watch has ended: " + call.wait_for_status(yield).message);
    const auto response = parsed<pb::WatchResponse>(*message);
    all.created += response.created() ? 1 : 0;
    all.events += response.events_size();
    received += response.events_size();
    if (received > 0) all.delays_ms.push_back(1000 * seconds_since(all.put_at));
  }
  ++all.ended;
}

}  // namespace

EtcdOperation random_puts(std::uint64_t keys) {
  return on_random_keys(keys,
                        [](const EtcdCall& call, std::uint64_t key) { call(kPut, put_of(key)); });
}

EtcdOperation untaken_puts(std::uint64_t keys) {
  return on_random_keys(keys, [](const EtcdCall& call, std::uint64_t key) {
    pb::TxnRequest txn;
    set_key_and_value(*txn.add_failure()->mutable_request_put(), key);
    call(kTxn, txn.SerializeAsString());
  });
}

EtcdOperation random_gets(std::uint64_t keys) {
  return on_random_keys(keys,
                        [](const EtcdCall& call, std::uint64_t key) { call(kRange, get_of(key)); });
}

EtcdOperation random_swaps(std::uint64_t keys) { return on_random_keys(keys, swap_key); }

MeasuredStore::Work work_of(const StoreServers& servers,
                            const std::function<std::vector<double>()>& run) {
  const double processor = servers.processor_seconds();
  const double loops = servers.loop_seconds();
  const double connections = servers.connection_seconds();
  const auto begun = Steady::now();
  std::vector<double> calls = run();
  const double seconds = seconds_since(begun);
  const auto count = static_cast<double>(calls.size());
  MeasuredStore::Work work{
      .per_second = count / seconds,
      .processor_us = 1e6 * (servers.processor_seconds() - processor) / count,
      .loop_us = 1e6 * (servers.loop_seconds() - loops) / count,
      .connections_us = 1e6 * (servers.connection_seconds() - connections) / count};
  std::sort(calls.begin(), calls.end());
  work.slow_ms = at_part(calls, 0.99);
  return work;
}

MeasuredStore::Work medians_of(std::vector<MeasuredStore::Work> rounds) {
  using Work = MeasuredStore::Work;
  Work medians;
  for (const auto figure : {&Work::per_second, &Work::processor_us, &Work::slow_ms, &Work::loop_us,
                            &Work::connections_us}) {
    std::ranges::sort(rounds, {}, figure);
    medians.*figure = rounds[rounds.size() / 2].*figure;
  }
  return medians;
}

MeasuredStore::MeasuredStore(StoreClients& clients, Product product, const std::string& directory,
                             std::uint32_t nodes, bool tls)
    : clients_(clients), directory_(directory), servers_(product, directory, nodes, tls) {
  servers_.start();
  addresses_ = servers_.addresses();
  if (product != Product::kFloor) find_leader();
}

Load MeasuredStore::start_load(std::uint32_t clients, std::uint64_t operations,
                               const EtcdOperation& operation) {
  const auto make = [this, operation](std::size_t i) -> Load::Operation {
    const Address server = addresses_[i % addresses_.size()];
    const auto client = std::make_shared<http2::Client>(clients_.world(), server);
    return [=, this](Yield& yield, std::uint64_t number) {
      const auto call = [&](const char* method, const Bytes& request) {
        http2::Reply reply;
        const bool is_answered = clients_.retry(yield, [&] {
          const Instant deadline = clients_.world().clock.now() + kCallMax;
          reply = client->call(yield, method, request, {.deadline = deadline});
          return reply.status.ok();
        });
        if (!is_answered) give_up(text_of(server) + " has refused a call: " + reply.status.message);
        return std::move(reply.message);
      };
      operation(std::cref(call), number);
      return true;
    };
  };
  return {clients_, clients, operations, make};
}

template <class Run>
MeasuredStore::Work MeasuredStore::measure(Load& load, const Run& run) {
  return work_of(servers_, [&] {
    run();
    return load.take();
  });
}

MeasuredStore::Work MeasuredStore::measure(std::uint32_t clients, const EtcdOperation& operation,
                                           double seconds, double warm_seconds) {
  Load load = start_load(clients, Load::kEndless, [&](const EtcdCall& call, std::uint64_t) {
    operation(call, operations_++);
  });
  load.wait_until_all_have_begun();
  clients_.pass(warm_seconds);
  load.take();
  return measure(load, [&] {
    clients_.pass(seconds);
    load.wait_for(clients);
  });
}

MeasuredStore::Work MeasuredStore::serve_kubernetes(std::uint32_t clients, std::uint64_t objects,
                                                    double seconds, double warm_seconds) {
  KubernetesMix kubernetes(clients_, objects);
  start_load(clients, objects, std::bind_front(&KubernetesMix::update, &kubernetes)).finish();
  kubernetes.begin_watches(addresses_);
  Load load =
      start_load(clients, Load::kEndless, std::bind_front(&KubernetesMix::operate, &kubernetes));
  load.wait_until_all_have_begun();
  clients_.pass(warm_seconds);
  load.take();
  return measure(load, [&] {
    clients_.pass(seconds);
    load.wait_for(clients);
    load.stop();
    kubernetes.end_watches(addresses_.front());
  });
}

MeasuredStore::Work MeasuredStore::fill(std::uint64_t keys) {
  Load load = start_load(
      kWritingClients, keys / kKeysPerTxn,
      [](const EtcdCall& call, std::uint64_t i) { call(kTxn, puts_from(i * kKeysPerTxn)); });
  return measure(load, [&] { load.wait_for(keys / kKeysPerTxn); });
}

double MeasuredStore::read_page(std::uint64_t from) {
  pb::RangeRequest page;
  page.set_key(key_of(from));
  page.set_range_end(std::string(1, '\0'));  // all later ones
  page.set_limit(kPageKeys);
  const auto begun = Steady::now();
  const http2::Reply reply = clients_.call(addresses_.front(), kRange, page.SerializeAsString());
  const double ms = 1000 * seconds_since(begun);
  pb::RangeResponse response;
  if (!response.ParseFromString(reply.message) || response.kvs_size() != kPageKeys) {
    give_up("a page has " + std::to_string(response.kvs_size()) + " keys");
  }
  return ms;
}

MeasuredStore::Events MeasuredStore::watch(std::uint32_t watchers, std::uint64_t puts) {
  const std::uint64_t single_puts = puts / 10;
  Watched all;
  for (std::uint32_t i = 0; i < watchers; ++i) {
    clients_.world().tasks.spawn("watcher", [&, i](Yield& yield) {
      watch_first_key(yield, clients_.world(), addresses_[i % addresses_.size()],
                      single_puts + puts, all);
    });
  }
  poll_until(clients_, "creating watches", [&] { return all.created == watchers; });
  std::uint64_t sent = 0;
  const auto put_until = [&](std::uint32_t clients, std::uint64_t last) {
    const Load load = start_load(clients, last - sent, [&](const EtcdCall& call, std::uint64_t) {
      ++sent;
      if (clients == 1) call(kRange, get_of(0));  // connects, before the delay counts
      all.put_at = Steady::now();
      call(kPut, put_of(0));
    });
    poll_until(clients_, "events", [&] { return all.events >= last * watchers; });
  };
  while (sent < single_puts) put_until(1, sent + 1);
  std::sort(all.delays_ms.begin(), all.delays_ms.end());
  const double median_ms = at_part(all.delays_ms, 0.5);
  const double slow_ms = at_part(all.delays_ms, 0.99);
  const auto begun = Steady::now();
  put_until(kWritingClients, single_puts + puts);
  const double seconds = seconds_since(begun);
  poll_until(clients_, "watches", [&] { return all.ended == watchers; });
  return {static_cast<double>(puts * watchers) / seconds, median_ms, slow_ms};
}

MeasuredStore::Compaction MeasuredStore::compact(std::uint64_t keys, double seconds) {
  const auto found =
      parsed<pb::RangeResponse>(clients_.call(addresses_.front(), kRange, get_of(0)).message);
  pb::CompactionRequest request;
  request.set_revision(found.header().revision());
  request.set_physical(true);
  Load load = start_load(kWritingClients, Load::kEndless, random_puts(keys));
  load.wait_until_all_have_begun();
  clients_.pass(seconds);
  Compaction result{.slow_ms_before = at_part(load.take(), 0.99)};
  const auto begun = Steady::now();
  const http2::Reply reply =
      clients_.call(addresses_.front(), kCompact, request.SerializeAsString());
  if (!reply.status.ok()) give_up("the compaction has failed: " + reply.status.message);
  result.seconds = seconds_since(begun);
  if (result.seconds < seconds) clients_.pass(seconds - result.seconds);
  load.wait_for(1);
  result.slow_ms = at_part(load.take(), 0.99);
  return result;
}

double MeasuredStore::restart() {
  servers_.stop();
  const auto begun = Steady::now();
  servers_.start();
  while (!clients_.call(addresses_.front(), kRange, get_of(0)).status.ok()) clients_.pass(0.005);
  return seconds_since(begun);
}

std::vector<std::string> MeasuredStore::check_perf(const std::string& load) {
  std::string endpoints;
  for (const Address& server : addresses_)
    endpoints += (endpoints.empty() ? "" : ",") + text_of(server);
  const std::string output = directory_ + "/check-perf-" + load;
  const auto process = harness::ChildProcess::start(
      {"/usr/bin/etcdctl",
       {"--endpoints", endpoints, "--command-timeout=60s", "check", "perf", "--load", load},
       output});
  if (!process) give_up(process.error().message());
  (*process)->wait();
  std::vector<std::string> verdicts;
  std::ifstream file(output);
  for (std::string line; std::getline(file, line);) {
    const std::size_t at = std::min({line.find("PASS:"), line.find("FAIL:"), line.find("Error:"),
                                     line.find("Slowest"), line.find("Stddev")});
    if (at != std::string::npos) verdicts.push_back(line.substr(at));
  }
  // etcdctl prints no verdict if the delete of all its keys takes too long.
  http2::Reply reply;
  poll_until(clients_, "the delete", [&] {
    reply = clients_.call(addresses_.front(), kRange, get_of(0));
    return reply.status.ok();
  });
  const std::int64_t revision = parsed<pb::RangeResponse>(reply.message).header().revision();
  verdicts.push_back(std::to_string(revision) + " revisions, one for each put");
  return verdicts;
}

// It comes first, so that a single client of each store uses it.
void MeasuredStore::find_leader() {
  const auto begun = Steady::now();
  for (; seconds_since(begun) < 60; clients_.pass(0.01)) {
    for (Address& server : addresses_) {
      pb::StatusResponse status;
      status.ParseFromString(clients_.call(server, kStatus, {}).message);
      if (status.leader() == 0 || status.leader() != status.header().member_id()) continue;
      version_ = status.version();
      return std::swap(addresses_.front(), server);
    }
  }
  give_up("a store has no leader after a minute");
}

}  // namespace plumbline::bench
