#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/forward/messages.pb.h"
#include "network/http2/client.h"
#include "network/http2/server.h"
#include "nodes/fiber/write_window.h"
#include "nodes/replica/group.h"
#include "nodes/replica/later_term.h"
#include "nodes/world/world.h"

namespace plumbline::forward {

struct FirstAttempt;
class PausedCalls;

// What differs between stores.
struct Options {
  // For a request without a time limit of the client, or with a longer one.
  Duration time_max;
  // A read that the machine answers without work.
  Bytes empty_read;
  // Where a member serves clients, for streams without a route to it. None: it is not known.
  std::function<std::optional<Address>(ReplicaId)> address_of;
  // The leader calls this at the moment at which it proposes a command, and logs the result. None:
  // the command is done without an entry, and its reply has no index. Absent: commands stay as they
  // are.
  std::function<std::optional<Blob>(BytesView command)> prepare;
  // Members share their port with clients. A member sends `credentials`, and the leader checks
  // them; refused commands end with kNotReady. Absent: the leader takes commands from all callers.
  std::function<http2::Metadata()> credentials;
  std::function<bool(const http2::Metadata&)> is_member;
};

// The answer to a caller without the credentials of a member.
http2::GrpcStatus only_for_members();

// Executes what the clients of this member ask for, whichever member leads. It waits for a leader
// if there is none.
//
// Commands go to the leader over a connection, because Transport may deliver a message twice. Those
// that arrive together share a message and an update of the log.
class Executor {
 public:
  // Serves other members by a method of `server`. REQUIRES: group
  // and server live as long as the node, as this does.
  Executor(World& world, replica::Group& group, http2::Server& server, Options options);

  // These begin the first attempt of execute() or read(), and resume the call when that has ended
  // or takes long. So the method must return ServerCall::pause_before() without suspending, and its
  // step passes the result to execute() or read(). Null: nothing has begun, and the call must not
  // pause.
  using Begun = std::shared_ptr<FirstAttempt>;
  Begun begin_command(const http2::ServerCall& call, const Blob& command);
  Begun begin_read(const http2::ServerCall& call);

  // Ends when this member has applied the command too: its client then sees the effect also with
  // serializable reads. `deadline` is that of the client; it is answered before, and in any case
  // within some seconds. A command of a session is safe to repeat.
  replica::Reply execute(Yield& yield, const Blob& command, Instant deadline,
                         replica::Repeat repeat = replica::Repeat::kUnsafe, Begun begun = {});
  // `from_here`: see Group::read. Once the state machine has begun, it may take up to an hour.
  replica::Reply read(Yield& yield, const Bytes& request, bool from_here, Instant deadline,
                      Begun begun = {});
  // Ends when this member has applied all commands that were answered before the call.
  replica::Reply catch_up(Yield& yield, Instant deadline);
  // Ends when Group::has_replayed(). After a crash, that needs a leader once.
  replica::Reply catch_up_once(Yield& yield, Instant deadline);

  // Replaces those of the options, before the first call.
  void set_credentials(std::function<http2::Metadata()> credentials,
                       std::function<bool(const http2::Metadata&)> is_member) {
    options_.credentials = std::move(credentials);
    options_.is_member = std::move(is_member);
  }
  // For a request of another member, after it was read. kDone: this member leads, and the
  // credentials are right by all that it has applied, which includes all earlier terms. kInvalid:
  // they are wrong. Otherwise kNotLeader.
  replica::Ended admit_member(Yield& yield, const http2::ServerCall& call);

  // Calls a method of leader(). The call ends when this member learns of a later term.
  http2::Reply call_leader(Yield& yield, const char* method, Bytes request, Instant deadline,
                           replica::Repeat repeat);
  // How a request has ended whose call to the leader has failed.
  static replica::Reply failure_of_call(const http2::Reply& reply);
  // Sets the cause of a failure. The request began in the term `begun_in`, and had time until
  // `limit`.
  replica::Reply with_cause(replica::Reply reply, Term begun_in, Instant limit) const;

  // Zero: there is none, or the log is not recovered yet.
  ReplicaId leader() const;
  Term term() const;
  bool leads() const;
  // For a person: why this member's calls to the leader keep failing. It is not ready then.
  std::optional<std::string> forwarding_problem() const { return problem_; }
  // What this member must publish, so that others find it.
  replica::NodeAddresses own_addresses() const;
  // A client of the member, with the credentials of this one. nullptr when its address is not
  // known.
  std::shared_ptr<http2::Client> client_of(ReplicaId member);

 private:
  void admit(const Cancellation& cancellation, const Blob& command, replica::Done done);
  Begun pause(const http2::ServerCall& call);
  replica::Reply wait_for_first(Yield& yield, FirstAttempt& attempt, Instant limit);
  void catch_up_for_waiting();
  void submit(const Blob& command, replica::Done done);
  void propose_soon(Blob command, replica::Done done);
  void propose_waiting();
  void announce_commit_soon();
  Duration time_max() const;
  void forward_soon(Blob command, replica::Done done);
  void forward_waiting(Yield& yield);
  // As many replies as there are commands.
  std::vector<replica::Reply> send_commands(Yield& yield, const Commands& message);
  Commands no_commands() const;
  void doubt_route();
  void test_route(Yield& yield);
  http2::GrpcStatus answer_member(Yield& yield, http2::ServerCall& call);

  World& world_;
  replica::Group& group_;
  Options options_;
  std::vector<replica::Proposal> to_propose_;
  std::deque<replica::Proposal> to_forward_;
  std::shared_ptr<PausedCalls> paused_;
  std::vector<Begun> to_catch_up_;
  TimerId announcement_;
  bool tests_route_ = false;
  std::optional<std::string> problem_;
  Address leader_;  // of the client
  std::shared_ptr<http2::Client> client_;
  WriteWindow window_{world_};
};

}  // namespace plumbline::forward
