#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/http1/server.h"
#include "network/http1/store_header.h"
#include "network/http2/server.h"
#include "nodes/service/access/origin.h"
#include "nodes/service/front/grpc_health.h"
#include "nodes/service/front/probes.h"
#include "nodes/service/front/traffic.h"

namespace plumbline::service {

struct FrontOptions {
  http1::Limits http = {};
  http2::ServerOptions grpc = {};
  // For all requests by HTTP/1, except the probes. A route may refuse more. None: only routes
  // check.
  std::optional<access::OriginPolicy> origins = {};
  // Makes the answer to a request that this policy refuses. Absent: a line of text.
  std::function<http1::Response(int status, const std::string& why)> refuse = {};
  ServerHealth health = ServerHealth::kReadiness;
  std::vector<Check> checks = {};                             // these come first
  http2::GrpcCode hold_code = http2::GrpcCode::kUnavailable;  // see Front::hold_while()
  // Words the refusal of a gRPC method by Front::send_away_while(). Absent: it is `why`.
  std::function<std::string(std::string_view method, const std::string& why)> word_lag = {};
};

// What the clients of a node talk to, whatever its store: the servers for HTTP/1 and gRPC, with
// probes, metrics and an orderly end.
//
// Life cycle: the store adds its routes, methods, checks and metrics, and then connections are
// served. A route of the store replaces the front's own at the same path. The front must live as
// long as its node.
class Front {
 public:
  // The servers of one address, or of several that offer the same.
  struct Port {
    Port(World& world, const FrontOptions& options)
        : http(world, options.http), grpc(world, options.grpc) {}

    http1::Server http;
    http2::Server grpc;
    bool is_complete = false;  // it has the front's routes and methods
  };
  using Place = std::unique_ptr<ClientPlace>;
  using Report = std::function<void(MetricsText&)>;

  // `store` is the kind of store, for /version and /metrics.
  Front(World& world, std::string store, FrontOptions options = {});
  Front(const Front&) = delete;
  Front& operator=(const Front&) = delete;

  // Of the first port.
  http1::Server& http() { return ports_.front().http; }
  http2::Server& grpc() { return ports_.front().grpc; }
  // For an address with other routes and methods. It has the same probes and metrics.
  Port& add_port() { return ports_.emplace_back(world_, options_); }
  Probes& probes() { return probes_; }
  Traffic& traffic() { return traffic_; }
  // The routes whose paths begin with this check Origin and Host themselves.
  void exempt_from_origins(std::string path) { exempt_path_ = std::move(path); }
  // Requests by HTTP/1 that name another store are refused.
  void set_identity(std::function<http1::NamedStore()> own) { identity_ = std::move(own); }
  // While `refusal` returns a problem, the node is not ready, and serves only the front's own
  // routes and the `open_paths`. REQUIRES: no connection was served yet.
  void refuse_while(std::function<Problem()> refusal, std::vector<std::string> open_paths = {});
  // The same for a new cluster that waits for its members. The node stays ready, because a script
  // may start the next node only then. It serves the paths and methods that begin with one of
  // `open`.
  void hold_while(std::function<Problem()> hold, std::vector<std::string> open);
  // The same for a member that cannot follow its log, whose clients should go to another one.
  void send_away_while(std::function<Problem()> lag, std::vector<std::string> open);
  void add_metrics(Report report) { reports_.push_back(std::move(report)); }
  // Adds the probes, /version and /metrics to a server that is not one of a port.
  void add_routes(http1::Server& http);
  http1::Response answer_metrics() const;

  // Serves a new connection. `received` are its first four bytes.
  void serve(Port& port, std::unique_ptr<Stream> stream, Bytes received, Place place);
  void serve(std::unique_ptr<Stream> stream, Bytes received, Place place) {
    serve(ports_.front(), std::move(stream), std::move(received), std::move(place));
  }
  // Serves the connections of a listener at `port`, or at the first port if that is null.
  void serve_at(std::unique_ptr<Listener> listener, std::shared_ptr<Clients> clients,
                Port* port = nullptr);

  // The node is not ready from now on. Clients of gRPC get GOAWAY, and a connection of HTTP/1 ends
  // after its next answer. Requests that have begun go on.
  void shut_down();
  // No request runs, and the clients of gRPC have closed their connections.
  bool is_drained() const;

 private:
  // While `why` returns a problem, only the paths and methods that begin with one of `open` work.
  struct Closure {
    std::function<Problem()> why;
    std::vector<std::string> open;

    Problem find(std::string_view path) const;
  };

  static Closure closed_while(std::function<Problem()> why, std::vector<std::string> open);
  void complete(Port& port);
  http1::Response answer(const http1::Request& request, std::string_view route,
                         const std::function<http1::Response()>& next);
  std::optional<http1::Response> refuse_origin(const http1::Request& request) const;
  std::optional<http1::Response> refuse_other_store(const http1::Request& request) const;
  std::optional<http1::Response> refuse_client(const http1::Request& request) const;
  std::optional<http2::GrpcStatus> refuse_call(std::string_view method) const;
  http1::Response refuse(int status, const std::string& why) const;
  void accept(Yield& yield, Listener& listener, Clients& clients, Port& port);

  World& world_;
  const std::string store_;
  const FrontOptions options_;
  Probes probes_;
  Traffic traffic_;
  std::vector<Report> reports_;
  std::list<Port> ports_;
  std::optional<std::string> exempt_path_;
  std::function<http1::NamedStore()> identity_ = [] { return http1::NamedStore(); };
  std::function<Problem()> refusal_;
  std::vector<std::string> open_paths_;
  bool is_stopping_ = false;
  Closure hold_;
  Closure lag_;
};

}  // namespace plumbline::service
