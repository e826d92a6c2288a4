#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "network/http1/server.h"
#include "nodes/controller/origin.h"
#include "nodes/controller/route.h"
#include "nodes/controller/store.h"

namespace plumbline::controller {

// A request whose origin, token, names and parameters are in order.
struct Call {
  const http1::Request& request;
  Access access;    // with the namespace
  std::string key;  // or the name at the end of the path
  std::map<std::string, std::string> query;

  // Of the query. An absent text is empty.
  std::string text(const char* name) const;
  std::optional<std::uint64_t> number(const char* name) const;
  std::optional<Revision> revision(const char* name) const;
  // nullptr when there is none. `name` is in lower case.
  const std::string* header(const char* name) const { return http2::find(request.headers, name); }
};

// The table of routes. It checks what all requests have in common, and serves /openapi.json.
class Router {
 public:
  using Handler = std::function<http1::Response(Yield&, const Call&)>;

  // REQUIRES: server and store live as long as the node, as this does. `address` is where it
  // listens.
  Router(http1::Server& server, Store& store, const Address& address);
  // If several routes match, the first one counts.
  void add(const Route& route, Handler run);

 private:
  void serve(const std::string& method, const std::string& pattern, http1::Server::Handler run);

  http1::Server& server_;
  Store& store_;
  const Origins origins_;
  std::vector<Route> routes_;
};

http1::Response refuse(const Refusal& refusal);
http1::Response json_response(Bytes body);
// The same with the revision of the store, and `tag` or the same revision as its ETag.
http1::Response json_at(Revision revision, Bytes body, std::optional<Revision> tag = {});

}  // namespace plumbline::controller
