#include "nodes/partition/census.h"

#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

// The pause after measuring is this many times as long as the measuring.
constexpr int kMeasurePauseFactor = 200;

}  // namespace

Census CensusTaker::take(Yield& yield) {
  std::vector<mkv::Call> calls;
  for (const NodeId node : directory_.nodes_of(kRegistryGroup)) {
    mkv::Call& call = calls.emplace_back();
    call.set_kind(mkv::Call::SURVEY);
    call.set_group(kRegistryGroup.value);
    call.set_node(node.value);
  }
  const std::vector<mkv::Reply> replies = router_.send_all(yield, calls);
  Census census;
  std::map<std::uint32_t, std::pair<std::uint32_t, mkv::Led>> leaders;  // by group, with the node
  std::set<std::uint32_t> outdated;                                     // nodes without this call
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (replies[i].fate() == mkv::Reply::INVALID) {
      outdated.insert(calls[i].node());
    } else if (replies[i].fate() != mkv::Reply::DONE) {
      census.silent.emplace(calls[i].node());
    }
    for (const mkv::Led& led : replies[i].led()) {
      auto& known = leaders[led.group()];
      if (led.term() > known.second.term()) known = {calls[i].node(), led};
    }
  }
  for (mkv::Partition& partition : directory_.describe_all()) {
    const auto& [node, led] = leaders[partition.group()];
    if (node != 0 || !outdated.contains(partition.leader())) partition.set_leader(node);
    census.ranges.push_back({std::move(partition), led.bytes()});
  }
  return census;
}

mkv::Reply CensusTaker::answer(Yield& yield) {
  if (measure_after_ <= context_.world.clock.now()) measure(yield);
  mkv::Reply reply = make_reply(mkv::Reply::DONE);
  for (const GroupId group : context_.node.hosted()->running()) {
    if (!context_.parts->leads(group)) continue;
    mkv::Led& led = *reply.add_led();
    led.set_group(group.value);
    led.set_term(context_.node.group(group)->core()->term().value);
    led.set_bytes(bytes_[group]);
  }
  return reply;
}

void CensusTaker::measure(Yield& yield) {
  measure_after_ = Instant::never();
  const Instant began = context_.world.clock.now();
  std::map<GroupId, std::uint64_t> bytes;
  const std::shared_ptr<state_store::View> view = context_.parts->storage().view();
  for (const GroupId group : context_.node.hosted()->running()) {
    const std::shared_ptr<Part> part = context_.parts->find(group);
    if (part == nullptr) continue;
    const std::shared_ptr<const mkv::Record> record = part->record;
    for (const mkv::Extent& extent : record->extents()) {
      const Span span = span_of(extent);
      bytes[group] += view->estimate_bytes(yield, span.from, span.to);
    }
  }
  bytes_ = std::move(bytes);
  measure_after_ = context_.after((context_.world.clock.now() - began) * kMeasurePauseFactor);
}

}  // namespace plumbline::partition
