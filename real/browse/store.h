#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "network/http1/message.h"
#include "nodes/base/ids.h"
#include "nodes/base/key_range.h"
#include "nodes/base/time.h"
#include "nodes/controller/guard.h"
#include "nodes/controller/hot_keys.h"
#include "nodes/controller/refusal.h"
#include "nodes/service/access/rights.h"
#include "nodes/service/watch/event.h"

// What the routes need of a store. A store without namespaces has one whose name is empty.
namespace plumbline::browse {

using controller::Needs;
using controller::Refusal;

struct Access : controller::Access {
  // The caller needs the right for all of these. A controller gives rights only for namespaces.
  std::vector<KeyRange> keys = {};
};

// A key after one change.
struct Version {
  Bytes key;
  std::optional<Bytes> value;  // none: the change has deleted the key
  std::string type;            // empty if the store has no types
  Revision revision;
  std::int64_t time = 0;  // seconds since 1970; zero: not known
  std::int64_t ttl = 0;   // seconds, as it was written; zero: none, or not known
};

struct Change {
  std::string space;
  Version version;
};

struct Changes {
  std::vector<Change> items;
  watch::Position next;
};

struct Scan {
  Bytes prefix;
  Bytes after;
  Revision at;
  bool values = true;  // otherwise only Version::key counts
};

// One state of one namespace, with its history. It has only keys that the caller may read.
class View {
 public:
  virtual ~View() = default;

  virtual Revision revision() const = 0;
  // The state of this revision, and all changes after it, can be read.
  virtual bool knows(Revision at) const = 0;
  virtual std::uint64_t count(const KeyRange& keys) const = 0;
  // At most `limit` keys of the range, after the first `skip`.
  virtual std::vector<Bytes> names(const KeyRange& keys, std::uint64_t skip,
                                   std::uint64_t limit) const = 0;
  // Shows keys in their order, until `visit` returns false. True: it has taken all.
  // REQUIRES: knows(scan.at).
  virtual bool scan(const Scan& scan, const std::function<bool(Version)>& visit) const = 0;
  virtual std::optional<Version> find(const Bytes& key) const = 0;
  // The last change of the key up to revision `at`, if the history has it.
  virtual std::optional<Version> version_at(const Bytes& key, Revision at) const = 0;
  // About `bytes` of changes, in their order; of all namespaces if the view is of none.
  // REQUIRES: knows() the revision before `from`.
  virtual Changes changes(watch::Position from, std::size_t bytes) const = 0;
};

struct Write {
  Bytes key;
  std::optional<Bytes> value;  // none: the key is deleted
  std::string type;            // empty: string, or bytes if the value is not UTF-8
  std::int64_t ttl = 0;        // seconds
  bool keeps_ttl = false;
  std::optional<Revision> if_revision;  // zero: the key must be absent
};

// As many as one transaction of etcd takes.
inline constexpr std::size_t kWritesMax = 128;
inline constexpr int kConditionFailed = 412;

struct Written {
  std::optional<Refusal> refusal;
  Revision revision;
};

struct Found {
  std::optional<Refusal> refusal;
  std::optional<Version> version;
  std::optional<Duration> time_left;
};

struct Space {
  std::string name;
  std::uint64_t keys = 0;
  std::optional<std::uint64_t> bytes;  // of keys and values
  std::uint64_t stored_bytes = 0;
};

struct Spaces {
  std::optional<Refusal> refusal;
  std::vector<Space> items;
  bool has_more = false;
};

// The highest count first.
struct Ranking {
  std::optional<Refusal> refusal;
  std::optional<std::vector<controller::HotKeys::Count>> reads;  // none: they are not counted
  std::vector<controller::HotKeys::Count> writes;
};

// Reads are linearizable. Lists include namespaces that the caller may not read.
class Store {
 public:
  virtual ~Store() = default;

  virtual bool has_namespaces() const = 0;
  // Of what this member has applied.
  virtual Revision revision() const = 0;

  // Access::caller, from the headers of a request or from the client's certificate.
  virtual Bytes caller_of(const http1::Request& request) const {
    return controller::caller_in(request.headers);
  }
  // The first step of each request. It needs a leader only to refuse a token.
  virtual std::optional<Refusal> admit(Yield& yield, const Access& access) = 0;
  virtual bool allows(const Access& access) const = 0;
  // Whether the caller may write any key at all.
  virtual bool is_writer(const Bytes& caller) const = 0;
  // A text that changes when the rights of the caller do.
  virtual std::string rights_tag(const Bytes& caller) const = 0;

  // `look` may run more than once, and on a worker, so it must not touch the node.
  virtual std::optional<Refusal> read(Yield& yield, const Access& access,
                                      const std::function<void(const View&)>& look) = 0;
  virtual Found find(Yield& yield, const Access& access, const Bytes& key) = 0;
  virtual Spaces spaces(Yield& yield, const Access& access, const std::string& after) = 0;
  virtual Ranking ranking(Yield& yield, const Access& access) = 0;

  // Sets the type that the value will have. Refuses what no state could take.
  virtual std::optional<Refusal> prepare(Write& write) const = 0;
  // All take effect, or none. REQUIRES: puts have passed prepare(), and the keys differ.
  virtual Written write(Yield& yield, const Access& access, const std::vector<Write>& writes) = 0;
};

// For Store::rights_tag().
std::string tag_of(const std::vector<access::Permission>& permissions);

}  // namespace plumbline::browse
