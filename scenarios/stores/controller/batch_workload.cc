#include <algorithm>
#include <map>

#include "nodes/base/percent.h"
#include "scenarios/stores/controller/controller_loop.h"
#include "scenarios/stores/controller/typed_number.h"
#include "scenarios/stores/controller/workloads.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kItemsMax = 4;

// R-plum-62: a batch is atomic, and no list or cache shows a part of it. R-plum-34: after
// refresh(), a cache is as current as a list. To the checker, all of them are transactions.
class BatchClient final : public ControllerLoop {
 public:
  explicit BatchClient(ClientContext context)
      : ControllerLoop(context, "cached-batches"), space_(context.world, observed_options()) {}

 private:
  // Records each view that a thread of a program could read.
  client::NamespaceOptions observed_options() {
    client::NamespaceOptions options = namespace_options();
    options.publish = [this, last = Values()](const cache::View& view) mutable {
      if (!view.loaded() || steps_in(view) == last) return;
      last = steps_in(view);
      observe(Function::kTxn, "", last, view.revision(), cache_name(), steps_of({}));
    };
    return options;
  }

  void operate(Yield& yield, std::uint64_t n) override {
    if (!draw_read(n)) return put(yield, n);
    if (draw("batch.refresh", 2) == 0) return list(yield);
    const std::size_t index = invoked(Function::kTxn, "", steps_of({}));
    const Answer answer = space_.refresh(yield, deadline());
    answered(index, answer, steps_in(space_.view()));
  }
  void end(Yield& yield) override { list(yield); }

  void put(Yield& yield, std::uint64_t n) {
    const std::vector<std::string> keys = all_keys();
    const std::uint64_t first = draw("batch.first", keys.size());
    const std::uint64_t count =
        1 + draw("batch.count", std::min<std::uint64_t>(keys.size(), kItemsMax));
    Values steps;
    std::vector<client::KeyWrite> writes;
    for (std::uint64_t i = 0; i < count; ++i) {
      const std::string& key = keys[(first + i) % keys.size()];
      writes.push_back({key, encode_number(padded_value(n))});
      steps.emplace_back(Values{"w", key, padded_value(n)});
    }
    if (draw("batch.fails", 8) == 0) writes.back().if_text = "never written";
    const std::size_t index = invoked(Function::kTxn, "", steps);
    answered(index, space_.write(yield, writes, deadline()), steps);
  }

  void list(Yield& yield) {
    http_.record(yield, Function::kTxn, "", steps_of({}),
                 {"GET", "/v1/kv/" + encode_percent(space_name())},
                 [&](const http1::Reply& reply) { return steps_of(numbers_in_list(reply)); });
  }

  Values steps_in(const cache::View& view) const {
    std::map<std::string, Value> seen;
    for (const cache::Change& entry : view.read_all()) seen[entry.key] = decode_number(entry.value);
    return steps_of(seen);
  }

  Values steps_of(std::map<std::string, Value> seen) const {
    Values steps;
    for (const std::string& key : all_keys()) steps.emplace_back(Values{"r", key, seen[key]});
    return steps;
  }

  client::CachedNamespace space_;
};

}  // namespace

std::unique_ptr<Node> make_batch_client(ClientContext context) {
  return std::make_unique<BatchClient>(context);
}

}  // namespace plumbline::scenarios
