#include <array>

#include "checker/namespaces/checks.h"
#include "checker/namespaces/leased_locks.h"
#include "checker/namespaces/operations.h"

namespace plumbline::checker::namespaces {
namespace {

bool is_cached_or_absent(const Operation& op, const Bounds& bounds) {
  return succeeded(op, Function::kRead) && (is_by_cache(op, bounds) || op.results[0].is_nil());
}

constexpr std::array kModels = {
    Model{"cached-batches", check_batches, "rw-register", is_by_cache},
    Model{"expiring-key-value", check_expiry, "cas-register", is_cached_or_absent},
    Model{"fenced-lock", check_locks},
    Model{"guarded-key-value", check_rights},
    Model{"leased-lock", check_leased_locks},
    Model{"believed-lock", check_believed_locks},
};

}  // namespace

const Model* find_model(std::string_view name) {
  for (const Model& model : kModels) {
    if (model.name == name) return &model;
  }
  return nullptr;
}

std::vector<std::string_view> all_model_names() {
  std::vector<std::string_view> names;
  for (const Model& model : kModels) names.push_back(model.name);
  return names;
}

History base_history(const Model& model, History history, const Bounds& bounds) {
  for (Operation& op : history.operations) {
    op.revision.reset();  // expiries make revisions that no operation has
    if (!model.is_special(op, bounds)) continue;
    op.outcome = Outcome::kFail;
    op.results.clear();
  }
  return history;
}

}  // namespace plumbline::checker::namespaces
