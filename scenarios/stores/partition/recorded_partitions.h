#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/partition/client/client.h"
#include "scenarios/client/recorder.h"
#include "scenarios/client/stored_numbers.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

checker::Value txn_step(const char* what, const std::string& key, checker::Value value);

// A client of a partitioned store that records its operations. It remembers the value and the etag
// of each key that it has read or written.
class RecordedPartitions {
 public:
  explicit RecordedPartitions(const ClientContext& context);

  // As operations on one register for each key.
  void read(Yield& yield, const std::string& key);
  void scan(Yield& yield, const std::string& key);
  // Takes the last change of the key in the binlog. REQUIRES: no transaction spans partitions.
  void read_binlog(Yield& yield, const std::string& key);
  void write(Yield& yield, const std::string& key, std::int64_t value);
  void remove(Yield& yield, const std::string& key);
  // Stores the value if the key has the remembered etag.
  void swap(Yield& yield, const std::string& key, std::int64_t value);

  // Stores a value with a short time to live. Waits for much longer, which counts as a removal, and
  // reads the key. REQUIRES: the key is used for nothing else.
  void write_and_outlive(Yield& yield, const std::string& key, std::int64_t value);
  // With one byte more than a request may have. It counts as failed, whatever the answer is.
  void write_too_much(Yield& yield, const std::string& key, std::int64_t value);
  // Returns when the key can be read, or belongs to no partition. Nothing is recorded.
  void wait_for_service(Yield& yield, const std::string& key);

  // As transactions.
  void read_in_transaction(Yield& yield, const std::string& key);
  // Stores the value under all keys. With `if_unchanged`, only if
  // the first has the remembered etag.
  void write_batch(Yield& yield, const std::vector<std::string>& keys, std::int64_t value,
                   bool if_unchanged);

  using Results = std::function<std::vector<checker::Value>(const mkv::Response&)>;
  void transact(Yield& yield, checker::Function function, std::vector<checker::Value> arguments,
                const mkv::TxnRequest& request, const Results& results);

 private:
  struct Seen {
    std::optional<std::int64_t> value;
    std::uint64_t etag = 0;
  };

  Instant deadline() const;
  mkv::Item item(const std::string& key, std::int64_t value) const;
  // Also remembers what a read has shown.
  partition::Outcome get(Yield& yield, const std::string& key);
  void remember(const std::string& key, std::optional<std::int64_t> value,
                const partition::Outcome& outcome);
  void record(std::size_t index, const partition::Outcome& outcome,
              const std::vector<checker::Value>& results, std::uint64_t revision = 0);

  World& world_;
  partition::Client client_;
  Recorder& recorder_;
  std::int64_t process_;
  Duration timeout_;
  std::int64_t ttl_seconds_;
  StoredNumbers numbers_;
  std::map<std::string, Seen> seen_;
};

}  // namespace plumbline::scenarios
