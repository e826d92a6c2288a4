#include <utility>

#include "real/browse/requests.h"

namespace plumbline::browse {
namespace {

// Of the values that one write replaces. The controller permits twice as much.
constexpr std::size_t kReplacedBytesMax = 16 << 20;
constexpr std::size_t kDeletedKeyBytesMax = 256 << 10;

// One step of deleting a prefix.
struct Deletion {
  std::vector<Write> writes;
  std::size_t kept = 0;
  Bytes last;
  bool is_complete = false;
};

Deletion plan_deletion(const View& view, const Arguments& asked) {
  Deletion plan;
  std::size_t key_bytes = 0;
  std::size_t value_bytes = 0;
  plan.is_complete = view.scan({asked.prefix, asked.after, view.revision()}, [&](Version one) {
    if (plan.writes.size() + plan.kept == kWritesMax) return false;
    if (key_bytes > kDeletedKeyBytesMax || value_bytes > kReplacedBytesMax) return false;
    key_bytes += one.key.size();
    value_bytes += one.value->size();
    if (one.revision > *asked.revision) {
      ++plan.kept;
    } else {
      plan.writes.push_back({.key = one.key, .if_revision = one.revision});
    }
    plan.last = std::move(one.key);
    return true;
  });
  return plan;
}

}  // namespace

const char* effect_of(const Write& write, const std::optional<Version>& old) {
  if (!old) return write.value ? "add" : "leave";
  const bool is_same =
      old->value == write.value && old->type == write.type && old->ttl == write.ttl;
  return is_same ? "leave" : "change";
}

Answer describe(const Written& written) {
  if (!written.refusal)
    return Object().flag("saved", true).number("revision", written.revision.value);
  if (written.refusal->status != kConditionFailed) return *written.refusal;
  return Object().flag("saved", false);
}

// Answers for as many of the writes as one request can then carry out.
Answer compare_writes(Call& call) {
  for (std::size_t i = 0; i < call.writes.size(); ++i) {
    if (const auto refusal = call.store.prepare(call.writes[i])) {
      return Object().number("invalid", i).text("message", refusal->why);
    }
  }
  return call.read([&](const View& view) -> Answer {
    List list;
    std::size_t bytes = 0;
    for (const Write& write : call.writes) {
      const std::optional<Version> old = view.find(write.key);
      list.add(Object()
                   .text("effect", effect_of(write, old))
                   .number("revision", old ? old->revision.value : 0));
      bytes += old ? old->value->size() : 0;
      if (bytes > kReplacedBytesMax) break;
    }
    return Object().json("items", list.finish());
  });
}

Answer write_keys(Call& call) {
  for (Write& write : call.writes) {
    if (const auto refusal = call.store.prepare(write)) return *refusal;
  }
  return describe(call.store.write(call.yield, call.access, call.writes));
}

// Keys that were written after the revision stay, because the user has not counted them.
Answer delete_prefix(Call& call) {
  if (!call.revision) return Refusal{400, "revision required: that at which the keys were counted"};
  Deletion plan;
  const auto refusal = call.store.read(call.yield, {{call.access.caller, Needs::kRead, call.space}},
                                       [&](const View& view) { plan = plan_deletion(view, call); });
  if (refusal) return *refusal;
  if (!plan.writes.empty()) {
    auto failure = call.store.write(call.yield, call.access, plan.writes).refusal;
    // A full store may have space for a part of the keys.
    while (failure && failure->status == 507 && plan.writes.size() > 1) {
      plan.writes.resize(plan.writes.size() / 2);
      plan.last = plan.writes.back().key;
      plan.is_complete = false;
      failure = call.store.write(call.yield, call.access, plan.writes).refusal;
    }
    if (failure && failure->status != kConditionFailed) return *failure;
    if (failure) plan = {.last = call.after};  // the client repeats this step
  }
  Object answer;
  if (!plan.is_complete) answer.bytes("next", plan.last);
  return answer.number("deleted", plan.writes.size()).number("kept", plan.kept);
}

}  // namespace plumbline::browse
