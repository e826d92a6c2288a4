#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "network/http1/client.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Requests to the routes that nodes/service/front gives each store. A wrong answer is a violation
// of `monitoring`; a missing answer is none.
class FrontVisit {
 public:
  using Metrics = std::map<std::string, std::uint64_t>;  // by name with labels

  // All requests together have the workload's `attempt_ms`.
  FrontVisit(const ClientContext& context, const Server& server);

  // Whether the check at this path passes.
  std::optional<bool> probe(Yield& yield, const std::string& path, const std::string& query = {});
  // The samples that are integers. Empty without an answer.
  Metrics scrape(Yield& yield);

  void check_probes(Yield& yield);
  void check_single_probes(Yield& yield);
  void check_grpc_health(Yield& yield);
  void check_grpc_over_http1(Yield& yield);
  void check_reflection(Yield& yield, const std::string& version);
  void check_empty_requests(Yield& yield, const std::string& api_key = {});

  // `otherwise` continues a sentence that begins with the node.
  void expect(bool holds, const std::string& otherwise) const;
  const Server& server() const { return server_; }
  Instant deadline() const { return deadline_; }

 private:
  http1::Reply call(Yield& yield, const http1::Request& request);
  void expect_answer(Yield& yield, const http1::Request& request, int status, BytesView part = {});

  const ClientContext& context_;
  const Server& server_;
  const Instant deadline_;
  http1::Client http_;
};

}  // namespace plumbline::scenarios
