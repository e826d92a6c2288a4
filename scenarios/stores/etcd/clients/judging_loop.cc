#include "scenarios/stores/etcd/clients/judging_loop.h"

#include <algorithm>
#include <utility>

#include "scenarios/cluster/cluster.h"

namespace plumbline::scenarios {

void JudgingLoop::move_to_any_server() { store_.client().move_to(roll(context_.servers.size())); }

CallResult JudgingLoop::call_here(Yield& yield, const std::string& method,
                                  const std::string& request) {
  return store_.client().call_at(yield, server(), method, request);
}

http1::Reply JudgingLoop::fetch_here(Yield& yield, http1::Request request) {
  if (const std::string& token = store_.client().token(); !token.empty())
    request.headers.emplace_back("authorization", token);
  return http1::ask(yield, context_.world, server().address, request, call_options().deadline);
}

http2::CallOptions JudgingLoop::call_options(Duration extra) {
  const Duration time = milliseconds(context_.slot.spec.attempt_ms.low) + extra;
  http2::CallOptions options{.deadline = context_.world.clock.now() + time};
  if (const std::string& token = store_.client().token(); !token.empty())
    options.metadata.emplace_back("token", token);
  return options;
}

std::string JudgingLoop::recorded_error() const {
  const auto& all = context_.recorder.history().operations;
  const auto last = std::find_if(all.rbegin(), all.rend(), [&](const checker::Operation& one) {
    return one.process == context_.slot.id;
  });
  return last == all.rend() ? "" : last->note().str();
}

bool JudgingLoop::is_about_rights(const std::string& error) {
  const auto has = [&](const char* word) { return error.find(word) != std::string::npos; };
  return has("permission") || has("user") || has("auth");
}

void JudgingLoop::expect(bool holds, const char* property, const std::string& deed) {
  if (holds) return;
  context_.recorder.object(property, name_of(server().node) + " " + deed + " (asked by c" +
                                         std::to_string(context_.slot.id) + ")");
}

void JudgingLoop::expect_repeatedly(Yield& yield, const char* property, const std::string& deed,
                                    const std::function<bool()>& holds) {
  constexpr int kFailuresInARow = 4;
  for (int failures = 0; failures < kFailuresInARow; ++failures) {
    if (holds()) return;
    sleep(yield, milliseconds(50 << failures));
  }
  expect(false, property, deed);
}

}  // namespace plumbline::scenarios
