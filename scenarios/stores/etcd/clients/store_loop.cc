#include "scenarios/stores/etcd/clients/store_loop.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/stores/raft/sizes.h"

namespace plumbline::scenarios {
namespace {

constexpr char kPadding = '.';

std::string end_of_prefix(std::string prefix) {
  ++prefix.back();
  return prefix;
}

}  // namespace

StoreLoop::StoreLoop(ClientContext context)
    : ChoosingLoop(context),
      store_(context.world, store_client_options(context), context.recorder, context.slot.id),
      end_(end_of_prefix(context.slot.key_prefix)) {
  for (std::int64_t number = 1; number <= context.slot.spec.keys.low; ++number) {
    keys_.push_back(key_name(static_cast<std::uint64_t>(number)));
  }
  store_.expect_large_commands(context.scenario.option("slices") != 0 ||
                               has_size(context.scenario, "slice_records") ||
                               has_size(context.scenario, "large_commit_bytes"));
  // A restarted client asks another server first.
  store_.client().move_to(context.slot.id + context.world.incarnation.value);
}

bool StoreLoop::may_read_locally() const {
  return std::ranges::none_of(context_.scenario.faults, [](const Fault& fault) {
    return fault.kind == FaultKind::kOtherDisk || fault.kind == FaultKind::kSiblingDisk;
  });
}

void StoreLoop::operate(Yield& yield, std::uint64_t /*n*/) {
  chosen_ = draw_key(operation());
  act(yield);
}

StoreLoop::KvRequest StoreLoop::put(std::uint64_t number, int part) const {
  std::string value = std::to_string(unique_number()) + "/" + std::to_string(part);
  value.append(context_.slot.padding().size_for(hash_name(value.c_str())), kPadding);
  return {.kind = RequestKind::kPut, .keys = {key(number), {}}, .value = value};
}

checker::mvcc::KvResponse StoreLoop::ask(Yield& yield, const KvRequest& request) {
  std::optional<KvAnswer> answer = store_.ask(yield, request);
  if (!answer) return {};
  last_ = std::move(*answer);
  newest_ = std::max(newest_, last_.revision);
  return checker::mvcc::parse_response(last_.response);
}

void StoreLoop::compact(Yield& yield, std::int64_t revision) {
  store_.compact(yield, revision);
  if (context_.scenario.option("maintenance") == 0) return;
  StoreClient& client = store_.client();
  client.call_at(yield, client.server(), "/etcdserverpb.Maintenance/Defragment", "");
}

void StoreLoop::end(Yield& yield) { store_.read_states(yield); }

void StoreLoop::read_back(Yield& yield, const std::string& key) { ask(yield, {.keys = {key, {}}}); }

}  // namespace plumbline::scenarios
