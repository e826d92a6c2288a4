#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "checker/history/operation.h"
#include "checker/history/value.h"
#include "network/http1/client.h"
#include "nodes/controller/cache/change.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

http1::Request key_request(const char* method, const std::string& space, const std::string& key);
http1::Request put_request(const std::string& space, const std::string& key, std::int64_t number);

// Of an answer to GET: the value of one key, the same as the results of a read, and a list.
std::optional<cache::Value> value_in(const http1::Reply& reply);
std::vector<checker::Value> number_in(const http1::Reply& reply);
std::map<std::string, checker::Value> numbers_in_list(const http1::Reply& reply);
std::optional<std::int64_t> etag_of(const http1::Reply& reply);

// Sends requests to the members of a controller, and records them. It stays with one member as long
// as that answers, and repeats a request only if it has certainly changed nothing.
class HttpStore {
 public:
  explicit HttpStore(const ClientContext& context, std::string token = "");

  using Results = std::function<std::vector<checker::Value>(const http1::Reply&)>;
  // Records an operation while `request` is under way, and returns how it has ended.
  checker::Operation record(Yield& yield, checker::Function function, const std::string& key,
                            std::vector<checker::Value> arguments, http1::Request request,
                            const Results& results = nullptr);
  // Without the token, and records nothing.
  http1::Reply ask(Yield& yield, const http1::Request& request);

 private:
  const Address& server() const;

  const ClientContext& context_;
  const std::string token_;
  std::size_t at_;  // the position of the server that is asked
};

}  // namespace plumbline::scenarios
