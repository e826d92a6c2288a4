#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/base/ids.h"
#include "nodes/etcd/mvcc/backend.h"

namespace plumbline::mvcc {

// Lets readers use a backend without snapshots while a request that changes it is interrupted. The
// request works on this object, and readers on before().
//
// Versions and changes name their revision, so readers just pass over the new ones. Those that a
// request erases were unreadable already. Of all other records, the old values are kept.
class Unfinished final : public Backend {
 public:
  // Is called before the request writes a record of this size or moves a cursor, and may suspend.
  using Step = std::function<void(std::size_t bytes)>;

  // REQUIRES: `records` outlives this.
  explicit Unfinished(Backend& records) : records_(records) {}

  // Before and after a request to a store that has this revision.
  void begin(Revision revision, Step step);
  void finish();
  // The records without that request. REQUIRES: it is written to only between requests.
  Backend& before() { return before_; }
  const Backend& before() const { return before_; }

  std::optional<Bytes> get(BytesView key) const override { return records_.get(key); }
  std::unique_ptr<Cursor> cursor() const override;
  void put(BytesView key, BytesView value) override;
  void erase(BytesView key) override;

 private:
  class Before final : public Backend {
   public:
    explicit Before(Unfinished& request) : request_(request) {}
    std::optional<Bytes> get(BytesView key) const override;
    std::unique_ptr<Cursor> cursor() const override;
    void put(BytesView key, BytesView value) override { request_.records_.put(key, value); }
    void erase(BytesView key) override { request_.records_.erase(key); }

   private:
    Unfinished& request_;
  };
  class EarlierCursor;
  class SteppingCursor;
  using Kept = std::map<Bytes, std::optional<Bytes>, std::less<>>;

  void keep(BytesView key);
  bool is_new_history(BytesView key) const;

  Backend& records_;
  Before before_{*this};
  Revision revision_;  // zero between requests
  Step step_;
  Kept kept_;  // none: the record was absent
};

}  // namespace plumbline::mvcc
