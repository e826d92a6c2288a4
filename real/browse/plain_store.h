#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "real/browse/routes.h"

namespace plumbline::browse {

struct Page {
  std::optional<Refusal> refusal;
  std::vector<Version> items = {};  // may include keys without the prefix
  std::optional<Bytes> next = {};   // only the store knows what it means
};

// What the routes need of a store without namespaces and history. Each read has all writes that
// were acknowledged before it, but two pages are of two instants.
class PlainStore {
 public:
  struct Traits {
    const char* name;
    std::size_t value_bytes_max = 1 << 20;
    bool has_ttl = false;
    bool has_revisions = false;  // otherwise tag_of() stands for the revision of a key
  };

  virtual ~PlainStore() = default;
  virtual Traits traits() const = 0;
  virtual std::optional<Refusal> admit(const http1::Request& /*request*/) const { return {}; }
  // `after` is empty, or Page::next.
  virtual Page read_page(Yield& yield, const Bytes& prefix, const Bytes& after) = 0;
  virtual Found find(Yield& yield, const Bytes& key) = 0;
  // With Write::if_revision, `seen` is a fresh read that has this revision.
  virtual Written write(Yield& yield, const Write& write, const Found& seen) = 0;
};

// Clients give up after 5 s.
inline constexpr Duration kStoreWait = seconds(4);

// A hash of the value that JavaScript can hold; zero without a value.
Revision tag_of(const std::optional<Bytes>& value);
Refusal unknown_outcome();
Refusal no_leader();

// Serves the requests of requests.h that need no history. The server keeps the store.
void add_routes(const Mount& mount, World& world, const std::shared_ptr<PlainStore>& store);

}  // namespace plumbline::browse
