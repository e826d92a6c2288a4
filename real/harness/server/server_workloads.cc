#include "real/harness/server/server_workloads.h"

#include <algorithm>

#include "real/harness/server/client_process.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::harness {
namespace {

using checker::Function;
using checker::Value;

class ServerClient : public scenarios::ClientLoop {
 public:
  ServerClient(const ServerFile& file, const std::string& folder, scenarios::ClientContext context)
      : ClientLoop(context, scenarios::Pace::kAfterAnswer), process_(file, folder, context) {}

 protected:
  checker::Operation call(Yield& yield, Function function, const std::string& key,
                          Value::List arguments = {}) {
    return process_.call(yield, function, key, std::move(arguments));
  }
  // Only the last reads show what was lost, so the run does not end without them.
  void insist(Yield& yield, Function function, const std::string& key,
              const Value::List& arguments = {}) {
    while (call(yield, function, key, arguments).outcome != checker::Outcome::kOk)
      context_.world.tasks.sleep_until(yield, context_.world.clock.now() + milliseconds(200));
  }
  void read_back(Yield& yield, const std::string& key) override {
    insist(yield, Function::kRead, key);
  }

  std::int64_t draw(const char* purpose, std::uint64_t n, std::int64_t bound) const {
    return static_cast<std::int64_t>(
        context_.random.below(key_for(purpose, n), static_cast<std::uint64_t>(bound)));
  }
  std::int64_t draw_ppm(std::uint64_t n) const { return draw("workload.kind", n, 1'000'000); }
  const scenarios::WorkloadSpec& spec() const { return context_.slot.spec; }

 private:
  ClientProcess process_;
};

class RegisterClient final : public ServerClient {
  using ServerClient::ServerClient;

  void operate(Yield& yield, std::uint64_t n) override {
    const std::string key = pick_key(n);
    const std::int64_t ppm = draw_ppm(n);
    std::int64_t& seen = context_.slot.last_seen[key];
    if (ppm < spec().read_ppm) {
      const checker::Operation read = call(yield, Function::kRead, key);
      if (!read.results.empty() && read.results[0].is_int()) seen = read.results[0].number();
    } else if (ppm < spec().read_ppm + spec().cas_ppm) {
      call(yield, Function::kCas, key, {seen, unique_value(n)});
    } else {
      seen = unique_value(n);
      call(yield, Function::kWrite, key, {seen});
    }
  }
};

class SetClient final : public ServerClient {
  using ServerClient::ServerClient;

  void operate(Yield& yield, std::uint64_t n) override {
    call(yield, Function::kAdd, pick_key(n), {unique_value(n)});
  }
};

class CounterClient final : public ServerClient {
  using ServerClient::ServerClient;

  void operate(Yield& yield, std::uint64_t n) override {
    if (draw_ppm(n) < spec().read_ppm) {
      call(yield, Function::kRead, pick_key(n));
    } else {
      call(yield, Function::kAdd, pick_key(n), {1 + draw("workload.amount", n, 5)});
    }
  }
};

class AppendClient final : public ServerClient {
  using ServerClient::ServerClient;

  static constexpr std::int64_t kStepsMax = 4;
  // Lists would grow without a limit, so the clients move on to new keys together.
  static constexpr std::size_t kOperationsPerRound = 500;

  std::size_t round() const {
    return context_.recorder.history().operations.size() / kOperationsPerRound;
  }

  void operate(Yield& yield, std::uint64_t n) override {
    Value::List steps;
    for (std::int64_t i = draw("workload.steps", n, kStepsMax); i >= 0; --i) {
      const std::uint64_t step = n * kStepsMax + static_cast<std::uint64_t>(i);
      const std::string key = pick_key(step) + "-" + std::to_string(round());
      steps.emplace_back(draw_ppm(step) < spec().read_ppm
                             ? Value::List{"r", key, Value()}
                             : Value::List{"append", key, unique_value(n) * kStepsMax + i});
    }
    call(yield, Function::kTxn, "", steps);
  }

  void read_back(Yield& yield, const std::string& key) override {
    Value::List steps;
    for (std::size_t i = 0; i <= round(); ++i)
      steps.emplace_back(Value::List{"r", key + "-" + std::to_string(i), Value()});
    insist(yield, Function::kTxn, "", steps);
  }
};

class BankClient final : public ServerClient {
  using ServerClient::ServerClient;

  void operate(Yield& yield, std::uint64_t n) override {
    const std::int64_t accounts = spec().keys.low;
    if (draw_ppm(n) < spec().read_ppm) {
      call(yield, Function::kRead, "");
      return;
    }
    const std::int64_t from = draw("workload.from", n, accounts);
    const std::int64_t to =
        from + 1 + draw("workload.to", n, std::max<std::int64_t>(1, accounts - 1));
    call(yield, Function::kTransfer, "",
         {1 + from, 1 + to % accounts, 1 + draw("workload.amount", n, 5)});
  }
  void read_back(Yield& /*yield*/, const std::string& /*key*/) override {}
  void end(Yield& yield) override { insist(yield, Function::kRead, ""); }
};

template <class Client>
scenarios::Workload workload_of(const char* name, const char* model, const ServerFile& file,
                                const std::string& folder) {
  return {name, "", [=](scenarios::ClientContext context) {
            context.recorder.history().meta.semantics = model;
            return std::make_unique<Client>(file, folder, context);
          }};
}

}  // namespace

std::vector<scenarios::Workload> server_workloads(const ServerFile& file,
                                                  const std::string& folder) {
  return {workload_of<RegisterClient>("register", "cas-register", file, folder),
          workload_of<SetClient>("set", "set", file, folder),
          workload_of<CounterClient>("counter", "counter", file, folder),
          workload_of<AppendClient>("list-append", "list-append", file, folder),
          workload_of<BankClient>("bank", "bank", file, folder)};
}

}  // namespace plumbline::harness
