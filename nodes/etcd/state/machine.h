#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/etcd/maintenance/alarms.h"
#include "nodes/etcd/members/members.h"
#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/requests.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/machine/machine.h"
#include "nodes/machine/sessions.h"
#include "nodes/replica/command.h"
#include "nodes/service/access/accounts.h"
#include "nodes/storage/engine.h"

namespace plumbline::replica {
class Group;
}

namespace plumbline::etcd {

// An MVCC store behind a replicated log. It executes the requests of etcd's clients, and the
// commands of the map (nodes/replica/command.h), with their sessions. Derived classes keep the
// records in memory or on the disk; equal logs give equal answers and digests on both.
class Machine : public machine::Machine {
 public:
  // `live` follows the state of this member. May be nullptr.
  explicit Machine(std::shared_ptr<LiveState> live) : live_(std::move(live)) {}

  void begin() override;
  std::optional<std::string> refusal(BytesView command) const override;
  Result<machine::Answer> apply(Yield& yield, LogIndex index, BytesView command) override;
  void read(BytesView request, Answered done) final;
  void read_for_client(BytesView request, const Cancellation& cancellation, Answered done) override;
  Revision revision() const override { return store().revision(); }
  // Those that override it write in save_batch().
  Status end_batch(Yield& yield, LogIndex applied) final;
  bool is_batch_full() const final { return batch_bytes_ >= kBatchBytesMax; }
  // The holder can fill the outline (outline.h) of each command that is applied from now on.
  std::shared_ptr<const HistoryPin> pin_history() const { return pin_; }
  const Members& members() const { return members_; }
  const access::Accounts& accounts() const { return accounts_; }
  const Alarms& alarms() const { return alarms_; }
  const machine::Sessions& known_sessions() const { return const_cast<Machine*>(this)->sessions(); }
  const LiveState* live() const { return live_.get(); }
  // For its numbers. Read its records through show().
  virtual const mvcc::Store& store() const = 0;
  std::uint64_t keys() const { return first_keys_ + store().tally().keys; }
  // As mvcc::Store::compacted().
  std::int64_t compacted() const { return store().compacted(); }
  // While a large command is applied: the revision that reads see. Otherwise zero.
  virtual Revision revision_beside_large_command() const { return {}; }
  // For the calls that may run beside commands. nullptr: the records are in memory.
  virtual storage::Engine* engine() const { return nullptr; }

  using View = std::function<void(const mvcc::Store&, const mvcc::Backend&)>;
  // Shows the state after the last batch, without blocking the event loop. `view` may run more than
  // once, also on a worker. An error: records could not be read.
  virtual Status show(Yield& yield, const View& view) const = 0;
  // The same for a long read. The error is abandoned() if the task's request is cancelled.
  virtual Status scan(Yield& yield, const View& view) const { return show(yield, view); }
  // The records that show() has now, with a saved store. Reads stop after the cancellation.
  virtual std::unique_ptr<FrozenRecords> freeze_shown(const Cancellation& cancellation) const = 0;

 protected:
  using Call = std::function<void(mvcc::Store&)>;

  virtual mvcc::Backend& backend() = 0;
  virtual machine::Sessions& sessions() = 0;
  virtual void set_digest(std::uint64_t digest) = 0;
  // Runs `call` on the store. It may run more than once, and only the last time counts. An error:
  // records could not be read.
  virtual Status change(Yield& yield, const Call& call) = 0;
  // The same for a call that only reads.
  virtual Status attempt(Yield& yield, const std::function<void()>& call) = 0;
  // As read(), for a request about keys or leases that is permitted.
  virtual void read_store(BytesView request, Answered done) = 0;
  virtual void read_store_for_client(BytesView request, const Cancellation& /*cancellation*/,
                                     Answered done) {
    read_store(request, std::move(done));
  }
  // With the changes of this batch so far.
  virtual std::unique_ptr<FrozenRecords> freeze() const = 0;
  // As end_batch().
  virtual Status save_batch(Yield& /*yield*/, LogIndex /*applied*/) { return {}; }
  // Since the last call.
  virtual ErasedVersions take_erased() { return {}; }

  // Passes the changes of the commands so far to watches and leases. REQUIRES: reads see them.
  void announce_changes();
  // After other records have replaced those of the backend.
  void restore_caches();
  // What encode() has made of a request that only reads.
  static machine::Answer answer_read(mvcc::Store& store, BytesView request);

 private:
  static constexpr std::uint64_t kBatchBytesMax = 8 << 20;

  // In pinned_history.cc.
  void freeze_pinned(LogIndex index);
  Status fill_for_first_protocol(Yield& yield, machine::Answer& answer);

  Result<machine::Answer> execute_once(Yield& yield, LogIndex index, const Request& request);
  // `command` is the decoded message of a request with Method::kMapCommand.
  Result<machine::Answer> execute(Yield& yield, LogIndex index, const access::Caller& caller,
                                  const Request& request,
                                  const std::optional<replica::Command>& command);
  std::optional<machine::Answer> publish(const Request& request);
  // In maintenance_requests.cc.
  Result<machine::Answer> maintain(Yield& yield, LogIndex index, const Request& request);
  Status begin_restored(Yield& yield, const Request& request);

  std::shared_ptr<HistoryPin> pin_ = std::make_shared<HistoryPin>();
  bool has_outlined_ = false;      // since the last compaction
  std::uint64_t batch_bytes_ = 0;  // of versions, answers and events
  std::uint64_t first_keys_ = 0;   // when the store was opened
  Members members_;
  access::Accounts accounts_;
  Alarms alarms_;
  std::vector<std::pair<LeaseId, std::int64_t>> leases_;       // for begin()
  std::vector<std::pair<LeaseId, std::int64_t>> checkpoints_;  // of them
  std::shared_ptr<LiveState> live_;
  std::vector<LiveState::Change> changes_;  // by the commands of this batch
};

// A snapshot replaces the machine of a group, so ask again after each suspension. REQUIRES: the
// group has this kind of machine.
const Machine& machine_of(const replica::Group& group);

// As Machine::show(), for a long read. If the records are on a disk, `view` runs only on a worker.
Status show_on_worker(Yield& yield, World& world, const Machine& machine,
                      const Machine::View& view);

}  // namespace plumbline::etcd
