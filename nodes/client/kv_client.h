#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/wire/messages.pb.h"
#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/base/store_pin.h"
#include "nodes/client/channel.h"
#include "nodes/client/fate.h"
#include "nodes/client/leader_route.h"
#include "nodes/client/session_file.h"
#include "nodes/world/world.h"

namespace plumbline::client {

struct Outcome {
  Fate fate = Fate::kUnknown;
  // kOk: the revision that the write made, or that of the state that was read. kUnknown: zero.
  Revision revision;
  // get: the value; none when the key is absent. compare_and_swap with `mismatch`: the value that
  // was found instead of the expected one.
  std::optional<Bytes> value;
  bool mismatch = false;  // kFailed because the key had another value
  NodeId server;          // the one that answered; zero when none did
  // From the last answer, even if that did not end the operation. UNSPECIFIED: there was no answer.
  // INVALID is also set when this client refused to send the request.
  wire::ClientReply::Result result = wire::ClientReply::UNSPECIFIED;
  std::string detail;
};

// What a read guarantees (R-raft-3).
enum class Consistency {
  // The read sees every write that was answered before the read began.
  kLinearizable,
  // Any server answers at once from the committed writes that it has applied, also a follower, and
  // without a majority. The newest writes may be missing, even those of this client. The next read
  // may see an older state, from another server or from the same one after a restart;
  // `Outcome::revision` shows that.
  kSerializable,
};

struct Options {
  std::vector<Server> servers;
  GroupId group{1};
  // The time that one server has to answer at first. An operation tries further servers until its
  // deadline, and waits longer after every fourth attempt without an answer.
  Duration attempt_timeout = milliseconds(500);
  Duration pause_between_attempts = milliseconds(20);
  // With a session, a write is retried and takes effect at most once (R-raft-25). Without one, a
  // write that was sent and not answered ends as kUnknown.
  bool session = false;
  // The client stores its session on the world's disk under this name, and continues it after a
  // restart. REQUIRES: no two clients of one world have the same name.
  std::string name;
  // The session ends with this client, which then needs no disk.
  bool forgets_session = false;
  // For stores with accounts or tokens.
  std::string token;
  // The identity of the store. Zero: the servers decide, as StorePin describes.
  std::uint64_t store = 0;
};

// A client of a replicated store. It handles one operation at a time. Each operation ends by its
// deadline, which is a time on the node's clock (R-raft-24). Every call suspends.
class KvClient {
 public:
  KvClient(World& world, Options options);
  ~KvClient();

  Outcome get(Yield& yield, const Bytes& key, Instant deadline,
              Consistency consistency = Consistency::kLinearizable);
  Outcome put(Yield& yield, const Bytes& key, const Bytes& value, Instant deadline);
  Outcome remove(Yield& yield, const Bytes& key, Instant deadline);
  Outcome append(Yield& yield, const Bytes& key, const Bytes& value, Instant deadline);
  // Without `expected`, the key must be absent.
  Outcome compare_and_swap(Yield& yield, const Bytes& key, const std::optional<Bytes>& expected,
                           const Bytes& value, Instant deadline);

 private:
  Outcome mutate(Yield& yield, wire::Command command, Instant deadline);
  // Why there is no session, if there is none.
  std::optional<Outcome> ensure_session(Yield& yield, Instant deadline);
  // Tries servers until one gives a final answer or the deadline passes. `may_repeat`: the request
  // may be sent twice.
  Outcome attempt_until(Yield& yield, wire::ClientRequest request, bool may_repeat,
                        Instant deadline);
  void forget_session();
  void follow_store(const wire::ClientRequest& request, Attempt& attempt);

  World& world_;
  Options options_;
  std::size_t current_ = 0;
  std::unique_ptr<Channel> channel_;
  std::uint64_t next_request_ = 1;
  SessionFile session_file_;
  SessionState session_;
  bool session_loaded_ = false;
  SessionId opened_;  // set by the answer to OPEN_SESSION
  StorePin pin_{options_.servers.size(), options_.store};
  LeaderRoute route_;
};

}  // namespace plumbline::client
