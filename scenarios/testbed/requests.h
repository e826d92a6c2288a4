#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "checker/history/operation.h"
#include "nodes/world/world.h"

namespace plumbline::testbed {

// The simplest protocol that works in both worlds, for services that have none yet: a connection
// carries one request and its answer, and each ends where its sender finishes writing.

struct Answer {
  // kFail: the request was never sent. kUnknown: it was, and the answer did not arrive.
  checker::Outcome outcome = checker::Outcome::kUnknown;
  std::string text;  // empty unless the outcome is kOk
};

// A request without an answer is given up after this time.
inline constexpr Duration kAnswerWithin = milliseconds(1'000);

Answer ask(Yield& yield, World& world, const Address& server, std::string_view request);

// Listens and answers requests, one after the other, until the node ends.
using Answerer = std::function<std::string(Yield& yield, const std::string& request)>;
void answer_requests(Yield& yield, World& world, const Address& address, const Answerer& answerer);
// The same with a task for each request, so that one that waits does not hold up the others.
void answer_requests_concurrently(Yield& yield, World& world, const Address& address,
                                  const Answerer& answerer);

}  // namespace plumbline::testbed
