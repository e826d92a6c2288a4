#pragma once

#include <span>
#include <unordered_set>

#include "checker/history/requests.h"

namespace plumbline::checker {

// Everything that the requests on one key may have written: values, and the elements of lists. An
// answer that shows anything else is wrong in every order, which needs no search.
class Written {
 public:
  // All must outlive this object.
  Written(std::span<const Request* const> requests, const Value& initial);

  // The first part of the answer that nobody wrote; nullptr if there is none.
  const Value* missing_in(const Request& reader) const;

 private:
  void add(const Value& value);

  std::unordered_set<const Value*, ValueHash, ValueEqual> parts_;
};

}  // namespace plumbline::checker
