#pragma once

#include <string>
#include <vector>

#include "nodes/controller/cache_client/cached_namespace.h"
#include "scenarios/stores/controller/http_store.h"
#include "scenarios/stores/controller/own_token.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {

// What the workloads of the controller share.
class ControllerLoop : public ChoosingLoop {
 protected:
  using Function = checker::Function;
  using Value = checker::Value;
  using Values = std::vector<Value>;
  using Answer = client::NamespaceOutcome;

  // `model` judges the history.
  ControllerLoop(ClientContext context, const char* model);

  // All clients of a workload share this namespace.
  std::string space_name() const { return "shared/" + context_.slot.key_prefix; }
  client::NamespaceOptions namespace_options() const;
  // The server of this client's cached reads in the history.
  std::string cache_name() const;
  std::vector<std::string> all_keys() const;

  bool draw_read(std::uint64_t n);
  // A unique number whose value is as long as the scenario asks.
  std::int64_t padded_value(std::uint64_t n) const;
  // Sleeps until the checkers demand that a cache has all changes so far.
  void wait_for_caches(Yield& yield);

  std::size_t invoked(Function function, const std::string& key, Values arguments = {});
  void answered(std::size_t index, const Answer& answer, const Values& results = {},
                const std::string& server = "");
  // Records a read that takes no time. It belongs to a second process of this client, so it may
  // happen during an operation.
  void observe(Function function, const std::string& key, Values results, Revision revision,
               const std::string& server, Values arguments = {});

  // Recorded operations on numbers. A number of none deletes the key.
  Answer get_number(Yield& yield, client::CachedNamespace& space, const std::string& key,
                    const std::string& server);
  Answer put_number(Yield& yield, client::CachedNamespace& space, const std::string& key,
                    std::optional<std::int64_t> number);

  HttpStore http_{context_, own_secret(context_)};
};

}  // namespace plumbline::scenarios
