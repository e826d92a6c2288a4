#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/http1/server.h"
#include "nodes/ring/discovery/registration.h"
#include "nodes/ring/discovery/table.h"

namespace plumbline::discovery {

// The routes of the discovery (docs/stores/ring.md). /node lists the processes that run; /ring has
// the record of each ring. A process that is down is still a member of its ring.
class Service {
 public:
  // `tls_world` connects to https:// addresses. The routes are added to `http`, or to a server of
  // its own if that is null.
  Service(World& world, World& tls_world, Table& table, std::string api_key,
          http1::Server* http = nullptr);
  http1::Server& http() { return http_; }

 private:
  using Route = Result<http1::Response> (Service::*)(Yield&, const http1::Request&);
  using Registered = std::pair<Table::Row, Registration>;

  void add(const char* method, const char* path, Route route);
  Result<http1::Response> register_node(Yield& yield, const http1::Request& request);
  Result<http1::Response> list_nodes(Yield& yield, const http1::Request& request);
  Result<http1::Response> deregister(Yield& yield, const http1::Request& request);
  Result<http1::Response> get_record(Yield& yield, const http1::Request& request);
  Result<http1::Response> put_record(Yield& yield, const http1::Request& request);

  Result<std::vector<Registered>> read_nodes(Yield& yield);
  // Sends the registration to the other processes of its service, once.
  void push(Yield& yield, const Registration& changed);
  void watch_health(Yield& yield);
  void check_health(Yield& yield, Registered node);
  // In a task of its own; not at all while too many run.
  void call_out(UniqueFunction<void(Yield&)> call);

  World& world_;
  World& tls_world_;
  Table& table_;
  const std::string api_key_;
  std::optional<http1::Server> own_http_;
  http1::Server& http_;
  std::size_t calls_ = 0;
};

}  // namespace plumbline::discovery
