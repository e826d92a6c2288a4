#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/budget.h"
#include "nodes/fiber/sync.h"
#include "nodes/ring/digests.h"
#include "nodes/ring/hash_ring/layout.h"
#include "nodes/ring/message.h"
#include "nodes/ring/metrics.h"
#include "nodes/ring/options.h"
#include "nodes/ring/storage.h"

namespace plumbline::ring {

// This node's copies, and the State that decides which it may store (R-ring-4).
//
// One fiber makes all changes, in the order of their calls, and each shows only when it is durable.
// So once a new view or fence shows, no copy is stored under the old one any more. If the storage
// fails, the node ends, and calls do not return.
class LocalKVRepo {
 public:
  using Done = UniqueFunction<void(bool stored)>;
  using Change = UniqueFunction<void(State&)>;

  // All of them outlive this.
  LocalKVRepo(World& world, const Options& options, Storage& storage);
  // For a node that no other can refill: damage halts it, and its rows stay where they are.
  void halt_on_damage() { halts_on_damage_ = true; }
  // Comes before all calls below. Errors: kInvalid, with a line for the operator.
  Status open(Yield& yield);

  quorum::Copy get(Yield& yield, const Bytes& key);
  // A value is replaced by an empty one.
  quorum::Copy get_no_value(Yield& yield, const Bytes& key);
  // The version of the delete, while the node remembers it.
  std::optional<quorum::Version> check_tombstone(Yield& yield, const Bytes& key);
  // Calls `take` for each pair and tombstone, in the order of the ring, until it returns false.
  // Equal digests mean equal copies.
  void get_all_no_value(Yield& yield,
                        const std::function<bool(const Entry&, std::uint64_t digest)>& take);
  // Joins each entry with the own copy (R-ring-12); a tombstone removes its key. `stored` is false
  // if the view is no longer that of `stamp`, an entry was refused, or too many wait.
  void add_or_update(std::uint64_t stamp, quorum::Origin origin, std::vector<Entry> entries,
                     Done done);
  const Counts& metrics() const { return counts_; }

  const State& state() const { return state_; }
  const hash_ring::Record& record() const { return state_.view.record; }
  // Equal for equal views; 0 until the node has one.
  std::uint64_t stamp() const { return stamp_; }
  const hash_ring::Layout& layout() const { return layout_; }
  // REQUIRES: stamp() != 0.
  const quorum::Plan& plan_of(BytesView key) const { return layout_.plan_of(options_.hash(key)); }
  const Digests& digests() const { return digests_; }
  // Also stores the token of this start, and what the witness has seen.
  void update(Yield& yield, Change change);
  // The witness outlives all updates.
  void store_seen_from(const hash_ring::Witness& witness) { witness_ = &witness; }
  std::uint64_t token() const { return token_; }
  // The ring that restored rows belong to, if the node has started on them without a state.
  std::uint64_t restored_ring() const { return restored_ring_; }
  bool is_restored() const { return is_restored_; }
  bool is_created() const { return is_created_; }  // by `plumbd init` here, without a backup
  bool is_durable() const { return storage_.is_durable(); }
  std::uint64_t writes() const { return writes_; }
  hash_ring::Moment moment() const { return state_.past.now(writes_); }
  // False while the data may be an old copy. The node then gives no copies to any node.
  bool is_trusted() const { return is_trusted_; }
  void set_trusted(bool is_trusted);
  bool is_full() const { return storage_.is_full(); }
  // New values are written in parts of about this size, because only a write notices a full disk.
  // A larger one could use up the reserve, and then hold up all others for good.
  std::size_t part_bytes() const { return storage_.spare_bytes(); }
  // Further copies are refused.
  bool has_long_queue() const { return waiting_bytes_.used() > options_.waiting_bytes_max; }
  // `listener` is called when the stamp has changed, or when the digests have become complete
  // or trusted.
  void on_view(std::function<void()> listener) { view_listeners_.push_back(std::move(listener)); }
  void on_counted(std::function<void()> listener) { counted_ = std::move(listener); }

  // Rows as they are stored. Rows of copies must not be written this way.
  Page scan(Yield& yield, const Bytes& from, const Bytes& until);
  void write(Yield& yield, const std::vector<Row>& rows);
  Entry decode(Yield& yield, BytesView stored);
  // Starts the node again without its rows. `reason` follows "it".
  [[noreturn]] void abandon(Yield& yield, const std::string& reason);
  std::string abandoned() const { return storage_.abandoned(); }

 private:
  // Entries to store, or a function that runs between two batches of them.
  struct Job {
    std::uint64_t stamp = 0;
    quorum::Origin origin = quorum::Origin::kWriter;
    std::vector<Entry> entries;
    Done done;
    Instant called;
    std::function<void(Yield&)> alone;
    Budget::Share bytes = {};
  };
  // What a batch does to one row.
  struct Edit {
    std::size_t range = 0;
    std::optional<Bytes> stored;
    quorum::Copy before;
    Entry after;
  };

  void run(Yield& yield);
  void run_alone(Yield& yield, const std::function<void(Yield&)>& call);
  void store(Yield& yield, std::vector<Job> jobs);
  bool admit(Yield& yield, const Entry& entry, quorum::Origin origin, std::map<Bytes, Edit>& edits);
  void commit(Yield& yield, const std::map<Bytes, Edit>& edits);
  bool has_space_for(const quorum::Copy& copy, quorum::Origin origin);
  void watch_space(Yield& yield);
  void free_garbage(Yield& yield);
  void update_now(Yield& yield, State next);
  void install(State state);
  void count_rows(Yield& yield);
  void count_page(Yield& yield);
  std::optional<Bytes> read(Yield& yield, const Bytes& row);
  void write_now(Yield& yield, const std::vector<Row>& rows);
  // For rows that other nodes rely on: the moment advances with them.
  void write_counted(Yield& yield, std::vector<Row>& rows);
  [[noreturn]] void fail(Yield& yield, const Error& error);

  World& world_;
  const Options& options_;
  Storage& storage_;
  const std::uint64_t token_;  // of this start
  std::uint64_t writes_ = 0;
  std::uint64_t restored_ring_ = 0;
  const hash_ring::Witness* witness_ = nullptr;
  bool is_restored_ = false;
  bool is_created_ = false;
  bool is_trusted_ = true;
  bool halts_on_damage_ = false;
  bool is_freeing_garbage_ = false;
  std::size_t bytes_while_full_ = 0;
  State state_;
  std::uint64_t stamp_ = 0;
  hash_ring::Layout layout_;
  Digests digests_;
  fiber::Channel<Job> jobs_;
  Budget waiting_bytes_;
  fiber::Event must_count_;
  std::vector<std::function<void()>> view_listeners_;
  std::function<void()> counted_ = [] {};
  Counts counts_;
};

}  // namespace plumbline::ring
