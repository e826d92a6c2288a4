#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/http2/call.h"
#include "nodes/world/clients.h"
#include "nodes/world/world.h"

namespace plumbline::http2 {

class Server;
struct OfferedMethod;

// A call as its method sees it.
class ServerCall : public Call {
 public:
  // Replaces what the client has sent under this name. An empty value removes it.
  void set_metadata(const std::string& name, std::string value);
  // The client's end of the connection: see nodes/world/certified_stream.h.
  const Stream& stream() const;
  // Ends the call after the messages that were written, although its method has not returned yet.
  void finish(GrpcStatus status);
  // Resets the call, and frees the messages that its client has not read.
  void drop();

  // For a call that waits for long. Its method returns this, and the server then calls `step`,
  // which may rest (Yield::rest). The first step that does not rest returns the status of the call.
  using Step = UniqueFunction<GrpcStatus(Yield&, ServerCall&)>;
  GrpcStatus continue_with(Step step);
  // The same, but the call has no task until resume(), which must follow even if the call is over.
  GrpcStatus pause_before(Step step);
  void resume();
  // For a wrapper that has got `status` from `next`, and returns this. It calls `ended(call,
  // status)` now, or after the last step. That function may change the status.
  template <class Ended>
  GrpcStatus when_ended(GrpcStatus status, Ended ended) {
    if (!state_->step) {
      ended(*this, status);
      return status;
    }
    state_->step = [step = std::move(state_->step), ended](Yield& yield, ServerCall& call) mutable {
      GrpcStatus last = step(yield, call);
      if (!yield.rests()) ended(call, last);
      return last;
    };
    return status;
  }

 private:
  friend class Server;
  ServerCall(Call call, Server& server) : Call(std::move(call)), server_(&server) {}

  Server* server_;
  OfferedMethod* offered_ = nullptr;
};

struct OfferedMethod {
  UniqueFunction<GrpcStatus(Yield&, ServerCall)> run;
  std::size_t open_calls = 0;
  std::size_t turns_without_waiting = 0;  // in a row
};

struct ServerOptions {
  Limits limits;
  // When the client has not read so much of its answers, its next calls wait. They are
  // refused if it reads nothing for `unread_wait`.
  std::size_t unread_bytes = 16u << 20;
  Duration unread_wait = seconds(10);
};

// Answers gRPC calls on any number of connections.
//
// Life cycle: add the methods, then serve connections. The server must live as long as its node.
class Server {
 public:
  // Runs in a fiber for each call, which ends when it returns. It may suspend without delaying
  // others. When the call is over before that, nothing that the method does has an effect, and
  // read() returns nothing.
  //
  //   server.add("/etcdserverpb.KV/Put", [&](Yield& yield, ServerCall call) -> GrpcStatus {
  //     const std::optional<Bytes> request = call.read(yield);
  //     ...
  //     call.write(yield, response);
  //     return {};
  //   });
  using Method = UniqueFunction<GrpcStatus(Yield&, ServerCall)>;
  // Runs in place of each method, which it calls by `next` or leaves out.
  using Wrapper =
      UniqueFunction<GrpcStatus(Yield&, ServerCall&, const std::function<GrpcStatus()>& next)>;
  // Null: the connection does not count.
  using Place = std::unique_ptr<ClientPlace>;

  explicit Server(World& world, ServerOptions options = {});

  // Calls of other methods get UNIMPLEMENTED.
  void add(std::string method, Method run);
  // The names that add() has got, sorted.
  std::vector<std::string> methods() const;
  // The last one that is added runs first.
  void wrap(Wrapper wrapper) { wrappers_.push_back(std::move(wrapper)); }
  // Called with the metadata of a call whenever a step of continue_with(), or a task beside it,
  // reads a message.
  void on_message(std::function<void(const Metadata&)> note) { on_message_ = std::move(note); }
  // Serves a new connection in tasks of its own. `received` are the bytes that the caller has read
  // from it already, to find out its protocol.
  void serve(std::unique_ptr<Stream> stream, Bytes received = {}, Place place = {});
  // Clients go elsewhere with their next calls. Calls that wait for a message of their client end
  // with UNAVAILABLE; the others go on. Each connection closes when its last call has ended, and
  // new ones at once.
  void shut_down();
  // Connections that are not closed yet.
  std::size_t connections() const;

 private:
  friend class ServerCall;

  // The call that a task works on.
  struct Turn {
    ServerCall call;
    ServerCall::Step step = {};
  };

  void begin(ServerCall call);
  GrpcStatus admit(ServerCall& call, const OfferedMethod* method);
  void schedule(ServerCall call);
  void add_spare_task();
  std::optional<Turn> next_turn();
  void run(Yield& yield, Turn& turn);
  GrpcStatus answer(Yield& yield, ServerCall& call, Method& method);
  // Runs the method within the first `wrappers` wrappers.
  GrpcStatus run_wrapped(Yield& yield, ServerCall& call, Method& method, std::size_t wrappers);

  World& world_;
  ServerOptions options_;
  std::map<std::string, OfferedMethod, std::less<>> methods_;
  std::vector<Wrapper> wrappers_;
  std::function<void(const Metadata&)> on_message_;
  std::vector<std::weak_ptr<Connection>> connections_;
  fiber::Channel<ServerCall> ready_;
  std::size_t spare_tasks_ = 0;  // they will take from ready_, and have not begun yet
  bool stopping_ = false;
};

}  // namespace plumbline::http2
