#pragma once

#include <optional>
#include <string>
#include <vector>

#include "nodes/etcd/mvcc/request.h"
#include "nodes/etcd/mvcc/response.h"

// Requests and responses as text, for scripts and for messages of failed tests.
//
//   put k v prev ignore_value ignore_lease lease=7
//   get k                              one key; a..c the keys from a, without c; a.. all from a
//   get a.. limit=2 rev=3 keys count sort=mod descend ascend min_mod=2 max_mod= min_create= ...
//   del a..c prev
//   txn if version k = 0 and value a..c != x then put k v ; get k else del k end
//
// The words after "then" and "else" are operations, also transactions; all of it may be missing. In
// a key or value, \0 is a zero byte and "" is an empty text.
namespace plumbline::mvcc::testing {

Operation parse(const std::string& text);

std::string text_of(const Operation& operation);
std::string text_of(const OperationResponse& response);
std::string text_of(const KeyValue& kv);
std::string text_of(Revision revision);
std::string text_of(Refusal refusal);
template <class Response>
std::string text_of(const Answer<Response>& answer) {
  return std::visit([](const auto& one) { return text_of(one); }, answer);
}

}  // namespace plumbline::mvcc::testing
