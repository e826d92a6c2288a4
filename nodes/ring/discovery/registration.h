#pragma once

#include <map>
#include <optional>
#include <string>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/world/streams.h"

namespace plumbline::discovery {

// A process that has announced itself by POST /node.
struct Registration {
  std::string hostname;
  std::string service;
  std::string health_url;
  std::string update_url;
  std::map<std::string, std::string> meta;
  bool is_up = true;

  // The same for each registration of one host in one service.
  std::string id() const;
};

// As JSON, for clients and for the table.
Bytes encode(const Registration& registration);
// Errors: kInvalid, with a line for the client.
Result<Registration> decode_registration(BytesView text);

struct Url {
  Address server;
  std::string path;  // with the query
  bool has_tls = false;
};
// http[s]://HOST[:PORT][/PATH]
std::optional<Url> parse_url(BytesView text);

}  // namespace plumbline::discovery
