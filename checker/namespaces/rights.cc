#include <algorithm>

#include "checker/namespaces/checks.h"
#include "checker/namespaces/operations.h"

namespace plumbline::checker::namespaces {
namespace {

bool was_granted(const Operation& use, const Operations& all) {
  return std::any_of(all.begin(), all.end(), [&](const Operation* op) {
    if (!may_have_succeeded(*op, Function::kAdd) || !op->arguments[0].is_list()) return false;
    const Value::List& rights = op->arguments[0].list();
    return op->invoked_at <= use.returned_at &&
           std::count(rights.begin(), rights.end(), Value(name_of(use.function))) > 0;
  });
}

// nullptr if `read` is none, or shows no write.
const Operation* writer_of(const Operation& read, const Operations& all) {
  if (read.function != Function::kRead && read.function != Function::kGet) return nullptr;
  for (const Operation* const op : all) {
    const bool writes = op->function == Function::kPut || op->function == Function::kWrite;
    if (writes && op->arguments[0] == read.results[0]) return op;
  }
  return nullptr;
}

// For a while, a cache may still show what it has received before the revocation.
bool forbids(const Operation& revocation, const Operation& use, const Operation* writer,
             const Bounds& bounds) {
  if (writer != nullptr && writer->invoked_at > revocation.returned_at) return true;
  return is_by_cache(use, bounds) ? is_settled(use, revocation.returned_at, bounds)
                                  : use.invoked_at > revocation.returned_at;
}

}  // namespace

std::vector<Report> check_rights(const History& history, const Bounds& bounds) {
  constexpr std::string_view kProperty = "rights";
  for (const auto& [key, all] : group_by_key(history)) {
    for (const Operation* const use : all) {
      if (use->outcome != Outcome::kOk) continue;
      const Operation* const writer = writer_of(*use, all);
      if (writer != nullptr && writer->outcome == Outcome::kFail) {
        return {finding(history, kProperty, "failed-effect", {writer, use},
                        "a refused write has taken effect")};
      }
      if (use->function != Function::kRead && use->function != Function::kWrite) continue;
      if (!was_granted(*use, all)) {
        return {finding(history, kProperty, "wrong-answer", {use},
                        "a token has used a right that it never had")};
      }
      for (const Operation* const op : all) {
        if (!succeeded(*op, Function::kRemove) || !forbids(*op, *use, writer, bounds)) continue;
        return {finding(history, kProperty, "wrong-answer", {op, use},
                        "a token has used a right after its revocation")};
      }
    }
  }
  return {mvcc::valid(kProperty)};
}

}  // namespace plumbline::checker::namespaces
