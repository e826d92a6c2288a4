#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/controller/node.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::controller::test {

inline std::unique_ptr<replica::Replica> make_node(World& world,
                                                   std::vector<replica::ReplicaOptions> groups) {
  return std::make_unique<Node>(world, std::move(groups.front()));
}

inline Bytes encode_request(const std::string& line, const Bytes& body) {
  return line + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

// The status, a space and the body.
inline std::string shorten(const Bytes& answer) {
  if (answer.size() < 12) return "no answer";
  return answer.substr(9, 4) + answer.substr(answer.find("\r\n\r\n") + 4);
}

}  // namespace plumbline::controller::test
