#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "checker/mvcc/request.h"
#include "checker/mvcc/response.h"
#include "scenarios/stores/etcd/clients/recorded_store.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {

// A client loop with a recorded client of an MVCC store. At the end it reads all keys, and what
// each server holds.
class StoreLoop : public ChoosingLoop {
 public:
  explicit StoreLoop(ClientContext context);

 protected:
  using KvRequest = checker::mvcc::KvRequest;
  using RequestKind = checker::mvcc::RequestKind;

  // Does the next operation.
  virtual void act(Yield& yield) = 0;

  // The key that this operation is about, as a number.
  std::uint64_t chosen() const { return chosen_; }
  // The keys of this workload in a ring: any number names one.
  const std::string& key(std::uint64_t number) const { return keys_[number % keys_.size()]; }
  std::uint64_t keys() const { return keys_.size(); }
  checker::mvcc::Interval all_keys() const { return {context_.slot.key_prefix, end_}; }

  // Of this operation, and of no other in the run.
  std::int64_t unique_number() const { return unique_value(operation()); }
  // With a value that is unique over the run. `part` counts those of this operation.
  KvRequest put(std::uint64_t number, int part = 0) const;
  KvRequest range(checker::mvcc::Interval keys) const { return {.keys = keys}; }
  KvRequest range(std::uint64_t number) const { return {.keys = {key(number), {}}}; }

  // A node that was started on the disk of another store answers a serializable read from that.
  bool may_read_locally() const;

  // The greatest revision that this client has seen, and one up to `back` before it.
  std::int64_t newest() const { return newest_; }
  std::int64_t past(std::uint64_t back) const {
    return std::max<std::int64_t>(1, newest_ - static_cast<std::int64_t>(back));
  }
  // Nothing but an empty response if there was no answer.
  checker::mvcc::KvResponse ask(Yield& yield, const KvRequest& request);
  // With the option `maintenance` it also defragments, which must change no answer.
  void compact(Yield& yield, std::int64_t revision);

  void end(Yield& yield) override;

  RecordedStore store_;

 private:
  void operate(Yield& yield, std::uint64_t n) final;
  void read_back(Yield& yield, const std::string& key) override;

  std::vector<std::string> keys_;
  std::string end_;  // the first key after those of this workload
  std::uint64_t chosen_ = 0;
  std::int64_t newest_ = 0;
  KvAnswer last_;  // which the response of ask() points into
};

}  // namespace plumbline::scenarios
