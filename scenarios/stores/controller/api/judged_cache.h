#pragma once

#include <map>
#include <string>

#include "nodes/controller/cache_client/cached_namespace.h"
#include "scenarios/stores/controller/api/caller.h"

namespace plumbline::scenarios::api {

// The C++ client with drawn options. The model judges its views, callbacks and results.
class JudgedCache {
 public:
  // It may continue from the copy of `earlier`, as a process does after fork().
  JudgedCache(Caller& caller, const JudgedCache* earlier);

  // One drawn call.
  void use(Caller& caller);
  void close() { cache_.close(); }

  const std::string& space() const { return space_; }
  // It follows the store by itself, and has not reached this revision.
  bool lacks(Revision revision) const {
    return sync_ != client::Sync::kOnDemand && cache_.view().revision() < revision;
  }

 private:
  using Values = std::map<std::string, cache::Value>;

  client::NamespaceOptions draw_options(Caller& caller, const JudgedCache* earlier);
  Duration attempt_time() const { return milliseconds(context_.slot.spec.attempt_ms.low); }
  void get(Caller& caller);
  void write(Caller& caller);
  void check_outcome(Index from, const namespaces::Command& command,
                     const client::NamespaceOutcome& outcome);
  void check_view(const cache::View& view);
  void check_change(const cache::Change& change, Revision at);
  void take_callbacks(Yield& yield, Values known, Duration pause);
  Values values_at(Revision revision) const;
  void fail(const std::string& problem);

  const ClientContext& context_;
  Audit& audit_;
  const Model& model_;
  const std::string space_;
  const client::Sync sync_;
  Revision shown_;
  std::map<std::string, Revision> written_;  // by this client, and not yet streamed
  client::CachedNamespace cache_;
};

}  // namespace plumbline::scenarios::api
