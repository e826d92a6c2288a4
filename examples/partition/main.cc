// High scores in a partitioned store that runs inside this program, with a function and a stage of
// its own. `partition DIRECTORY PORT PLAYER SCORE` enters a score, and prints the player's best.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <thread>

#include "real/partition/blocking_client.h"
#include "real/partition/server.h"

using namespace plumbline;

// A function runs on each replica, so its result must depend only on its arguments.
Bytes keep_best(std::optional<BytesView> stored, BytesView score) {
  return Bytes(std::max(stored.value_or(""), score));
}

// A stage runs on the leader, and may change or refuse a write before it is logged.
Status pad_score(Yield& /*yield*/, mkv::Operation& write) {
  Bytes& score = *write.mutable_value();
  if (score.size() > 6 || score.find_first_not_of("0123456789") != Bytes::npos) {
    return Error{Errc::kInvalid, "a score has up to six digits"};
  }
  score.insert(0, 6 - score.size(), '0');
  return {};
}

int main(int argc, char** argv) {
  if (argc != 5) {
    std::cerr << "usage: partition DIRECTORY PORT PLAYER SCORE (listens on PORT to PORT + 2)\n";
    return 2;
  }
  const auto address = [port = std::strtol(argv[2], nullptr, 10)](int offset) {
    return Address{"127.0.0.1", static_cast<std::uint16_t>(port + offset)};
  };
  partition::ServerOptions options;
  options.node = 1;
  options.data = argv[1];
  options.nodes[1] = {.peers = address(1), .data = address(0), .control = address(2)};
  options.store.split_at = {"n"};
  options.store.make_store = state_store::make_memory_store;  // or your own StateStore
  options.store.functions["best"] = keep_best;
  options.store.stage_kinds["pad"] = [](std::string_view) { return pipeline::Stage(pad_score); };
  options.store.stages = {"pad"};
  partition::Server server(options);
  const std::jthread thread([&server] {
    if (const Status ended = server.run(); !ended) std::cerr << ended.error().message() << '\n';
  });

  mkv::TxnRequest request;
  mkv::Operation& operation = *request.add_operations();
  operation.set_kind(mkv::Operation::CALL);
  operation.set_function("best");
  operation.set_key(argv[3]);
  operation.set_value(argv[4]);
  partition::BlockingClient client({.servers = {address(0)}, .attempt = seconds(30)}, seconds(30));
  const partition::Outcome outcome = client.call(&partition::Client::txn, request);
  server.stop();
  const bool is_done = outcome.response.status() == mkv::SUCCESS;
  std::cout << (is_done ? outcome.response.rows(0).value() : outcome.detail) << '\n';
  return is_done ? 0 : 1;
}
