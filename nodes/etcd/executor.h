#pragma once

#include "nodes/etcd/members/member_options.h"
#include "nodes/etcd/past_reads.h"
#include "nodes/etcd/requests.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/etcd/write_responses.h"
#include "nodes/service/forward/executor.h"

namespace plumbline::etcd {

// Executes the requests of etcd's API, whichever member leads.
class Executor : public forward::Executor {
 public:
  // Serves other members by a method of `server`. REQUIRES: the group has an etcd::Machine. Group
  // and server live as long as the node, as this does.
  Executor(World& world, replica::Group& group, http2::Server& server, RequestLimits limits);

  struct Answer {
    http2::GrpcStatus status;
    Revision revision;
    Bytes response;  // without its header
    Room room = {};  // of a long response
    // If the response is only the outline (outline.h) of a write: its entry, and maybe a pin.
    LogIndex index = {};
    std::shared_ptr<const HistoryPin> pin = {};
  };
  // Executes the request of a client, or refuses it as etcd does.
  Answer answer(Yield& yield, const Request& request, Instant deadline);

  // A request whose first attempt runs while its call pauses.
  struct Pending {
    Review reviewed;
    Begun begun = {};  // null: the request cannot begin in this way
    std::shared_ptr<const HistoryPin> pin = {};
    Blob command = {};
  };
  // See begin_command(). The step of the call passes the result to finish(), instead of answer().
  Pending begin(Yield& yield, const http2::ServerCall& call, const Request& request);
  Answer finish(Yield& yield, const Request& request, Instant deadline, Pending pending);

 private:
  http2::GrpcStatus check_write(Yield& yield, const Request& request, const Review& reviewed,
                                Instant deadline);
  void prepare_write(Yield& yield, const Request& request, Pending& pending);

  const replica::Group& member_;
  const RequestLimits limits_;
  const WriteResponses responses_;
  PastReads past_;
};

}  // namespace plumbline::etcd
