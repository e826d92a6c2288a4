#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "checker/mvcc/request.h"
#include "scenarios/client/recorder.h"
#include "scenarios/stores/etcd/clients/messages.h"
#include "scenarios/stores/etcd/clients/store_client.h"

namespace plumbline::scenarios {

// A client of an MVCC store that records its operations, as histories of the model `mvcc`.
class RecordedStore {
 public:
  RecordedStore(World& world, StoreClient::Options options, Recorder& recorder,
                std::int64_t process)
      : client_(world, std::move(options)), recorder_(recorder), process_(process) {}

  // Nothing if the store has refused the request, or has not answered.
  std::optional<KvAnswer> ask(Yield& yield, const checker::mvcc::KvRequest& request);
  // For a range that names a revision, beside large commands. It is recorded as serializable,
  // because its header may have an old revision (nodes/etcd/past_reads.h).
  std::optional<KvAnswer> ask_past(Yield& yield, const checker::mvcc::KvRequest& range);
  void compact(Yield& yield, std::int64_t revision);
  // False if it may not have been granted.
  bool grant(Yield& yield, std::int64_t lease, std::int64_t ttl_seconds);
  // False if the lease is known not to exist.
  bool keep_alive(Yield& yield, std::int64_t lease);
  void revoke(Yield& yield, std::int64_t lease);
  // All that each server holds, whether or not it is up to date.
  void read_states(Yield& yield);

  // Whether later ranges and states use RangeStream.
  void stream_ranges(bool streams) { streams_ranges_ = streams; }

  // Whether ask() treats each range that names a revision as ask_past() does.
  void expect_large_commands(bool expects) { meets_large_commands_ = expects; }

  StoreClient& client() { return client_; }
  // Ends an operation of the recorder. True when the answer has results.
  bool record(std::size_t index, const CallResult& result,
              const std::vector<checker::Value>& results, std::optional<std::int64_t> revision);

 private:
  std::optional<KvAnswer> send(Yield& yield, const checker::mvcc::KvRequest& request,
                               const checker::mvcc::KvRequest& recorded);

  std::string method_for(const checker::mvcc::KvRequest& request) const;

  StoreClient client_;
  Recorder& recorder_;
  std::int64_t process_;
  bool streams_ranges_ = false;
  bool meets_large_commands_ = false;
};

}  // namespace plumbline::scenarios
