#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "nodes/partition/router.h"

namespace plumbline::partition {

// What the data service and the control service share: each has its own server, rate and time
// limit, so that neither delays the other (R-mkv-9).
class Service {
 public:
  struct Rules {
    std::string name;
    http2::Rate rate;
    Duration time_max;
    bool needs_token = false;
  };
  // The encoded response, or an error.
  struct Answer {
    Answer(const google::protobuf::MessageLite& response) : message(response.SerializeAsString()) {}
    Answer(http2::GrpcCode code, std::string why) : status{code, std::move(why)} {}

    http2::GrpcStatus status;
    Bytes message;
    Room room;  // of a long message
  };

  virtual ~Service() = default;

  static Answer invalid(std::string why) {
    return {http2::GrpcCode::kInvalidArgument, std::move(why)};
  }
  static Answer no_room();
  // For a reply that is not DONE.
  static Answer failure_of(const mkv::Reply& reply);

 protected:
  Service(Context& context, Directory& directory, Router& router, http2::Server& server,
          Rules rules)
      : context_(context),
        directory_(directory),
        router_(router),
        server_(server),
        rules_(std::move(rules)),
        rate_(rules_.rate) {}

  template <class Self, class Request>
  void add(const char* method, Answer (Self::*run)(Yield&, Request&, Instant deadline)) {
    add(method, static_cast<Self&>(*this), run);
  }
  // `part` must live as long as the service.
  template <class Part, class Request>
  void add(const char* method, Part& part,
           Answer (Part::*run)(Yield&, Request&, Instant deadline)) {
    add(method, [&part, run](Yield& yield, const Bytes& message, Instant deadline) {
      Request request;
      if (!request.ParseFromString(message))
        return invalid("the request is no message of its method");
      return (part.*run)(yield, request, deadline);
    });
  }

  // The caller whose request this fiber serves cannot reach the leader.
  bool wants_forwarding(const Yield& yield) const { return forwarded_.contains(&yield); }

  Context& context_;
  Directory& directory_;
  Router& router_;

 private:
  using Method = std::function<Answer(Yield&, const Bytes& request, Instant deadline)>;

  void add(const char* method, Method run);
  Answer answer_for_store(Yield& yield, http2::ServerCall& call, const Method& run);
  Answer admit(Yield& yield, http2::ServerCall& call, const Method& run);

  http2::Server& server_;
  Rules rules_;
  http2::RateLimit rate_;
  std::set<const Yield*> forwarded_;
};

std::unique_ptr<Service> make_data_service(Context& context, Directory& directory, Router& router,
                                           http2::Server& server);
std::unique_ptr<Service> make_control_service(Context& context, Directory& directory,
                                              Router& router, http2::Server& server);

}  // namespace plumbline::partition
