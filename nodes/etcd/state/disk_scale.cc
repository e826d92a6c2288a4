#include "nodes/etcd/state/disk_scale.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/auth/permissions.h"
#include "nodes/etcd/lease/lease_requests.h"
#include "nodes/etcd/maintenance/alarms.h"
#include "nodes/etcd/maintenance/sweep_step.h"
#include "nodes/etcd/mvcc/growth.h"
#include "nodes/etcd/mvcc/memory_backend.h"
#include "nodes/etcd/requests.h"
#include "nodes/replica/codec.h"

namespace plumbline::etcd {
namespace {

using machine::Demand;

// The event loop weighs this much itself.
constexpr std::uint64_t kWeighedAtOnceBytes = 256 << 10;
// A large commit keeps all earlier tables, so compactions wait for its end. But they cannot wait
// for more new tables than these, and may then write all earlier ones again.
constexpr std::uint64_t kTablesWithoutCompaction = 8;
constexpr std::size_t kShownKeyBytesMax = 2048;
constexpr char kHowToMakeSpace[] = "run `etcdctl compact REVISION` and `etcdctl defrag --cluster`";

// What a command about keys does, also one of the map.
std::optional<mvcc::Operation> keys_changed_by(const Request& request) {
  if (request.method != Method::kMapCommand) return operation_of(request);
  std::optional<replica::Command> command = replica::decode_command(request.message);
  if (!command || command->kind != replica::CommandKind::kDelete) return std::nullopt;
  return mvcc::Operation{mvcc::DeleteRequest{.keys = {std::move(command->key), {}}}};
}

void add_command(mvcc::Growth& growth, const Request& request,
                 const std::optional<mvcc::Operation>& operation) {
  if (operation) return growth.add(*operation);
  if (request.method == Method::kSweep) {
    const SweepStep step = decode_sweep_step(request.message);
    return growth.add_sweep(step.from, step.changes_max);
  }
  for (const LeaseId lease : leases_changed_by(request, {})) growth.add_revocation(lease);
}

// Whether it fits into a message, and a shell takes it in quotes.
bool can_be_typed(BytesView key) {
  const auto is_plain = [](char one) { return one >= ' ' && one <= '~' && one != '\''; };
  return !key.empty() && key.size() <= kShownKeyBytesMax && std::ranges::all_of(key, is_plain);
}

// `names_end`: the request deletes one range, which its caller may read.
std::string advice_for(const mvcc::Growth& growth, Method method, bool names_end) {
  if (method == Method::kSweep) return std::string(kHowToMakeSpace) + " again";
  if (growth.keys() == 0)
    return "no key fits now; " + std::string(kHowToMakeSpace) + ", and try again";
  std::string advice = "its first " + std::to_string(growth.keys()) + " keys would fit";
  if (const Bytes end = growth.end_of_keys(); names_end && can_be_typed(end))
    advice += ", up to the range end '" + end + "'";
  return advice + "; delete those, " + kHowToMakeSpace + ", and repeat";
}

}  // namespace

Demand DiskScale::demand_of(BytesView command, bool is_tight) const {
  const Request request = *decode(command);
  switch (request.method) {
    case Method::kCompact: return Demand::kCompaction;
    case Method::kSweep: return Demand::kCleanup;
    case Method::kLeaseRevoke:
    case Method::kLeaseExpire: return Demand::kDelete;
    case Method::kMapCommand:
    case Method::kDeleteRange:
    case Method::kTxn: break;
    default: return Demand::kNone;
  }
  if (request.method == Method::kMapCommand && !is_tight) return Demand::kNone;
  const std::optional<mvcc::Operation> operation = keys_changed_by(request);
  const bool counts =
      operation && (mvcc::is_open_ended(*operation) || (is_tight && !may_add_data(request)));
  if (counts) return Demand::kDelete;
  // Long keys take up to four times their length, and the reserve counts on one write buffer.
  return operation && 4 * command.size() > options_.flush_bytes ? Demand::kWrite : Demand::kNone;
}

Result<machine::Weight> DiskScale::weigh(Yield& yield, BytesView command,
                                         std::uint64_t room) const {
  const Request request = *decode(command);
  // The advice must not reveal keys to a caller without rights. The log denies such a request.
  mvcc::MemoryBackend no_records;
  const mvcc::Store no_leases(no_records);
  const access::Accounts& accounts = machine_.accounts();
  const access::Caller caller = decode_origin(request.origin).caller;
  if (check_permissions(accounts, caller, request, &no_leases)) return machine::Weight();
  const std::optional<mvcc::Operation> operation = keys_changed_by(request);
  const auto* erase = operation ? std::get_if<mvcc::DeleteRequest>(&operation->request) : nullptr;
  const bool may_read =
      erase != nullptr &&
      (!accounts.enabled() || !accounts.check(caller, access::Right::kRead, erase->keys));
  const std::uint64_t most =
      std::min(room, std::max(kTablesWithoutCompaction * options_.flush_bytes,
                              room - std::min(room, machine_.bytes())));
  std::uint64_t limit = std::min(most, kWeighedAtOnceBytes);
  machine::Weight weight;
  const Machine::View view = [&](const mvcc::Store& store, const mvcc::Backend& backend) {
    mvcc::Growth growth(store, backend, limit, std::max<std::uint64_t>(options_.flush_bytes, 1));
    add_command(growth, request, operation);
    weight = {growth.bytes()};
    if (weight.bytes <= most) return;
    weight = {UINT64_MAX, advice_for(growth, request.method, may_read)};
  };
  Status read = machine_.show(yield, view);
  if (read && weight.bytes > limit && std::exchange(limit, most) != most)
    read = show_on_worker(yield, world_, machine_, view);
  if (!read) return read.error();
  return weight;
}

}  // namespace plumbline::etcd
