#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "checker/history/requests.h"

namespace plumbline::checker {

// What the requests of a history did to one key and saw of it, whatever their model.
struct KeyAccesses {
  struct Write {
    const Request* request = nullptr;  // Answered, or of unknown outcome.
    Value value;                       // Nil if it removes the key.
    bool appends = false;
  };
  struct Read {
    const Request* request = nullptr;
    Value value;              // Nil if the key was absent.
    bool may_be_old = false;  // The client asked for the past, or for what one member has.
  };

  std::vector<Write> writes;
  std::vector<Read> reads;
};

// Understands registers, maps, transactions and the requests of an MVCC store. It has every
// possible write, but not every read. A put with a lease also counts as a removal. The result
// points into `requests`.
std::map<Value, KeyAccesses> accesses_by_key(std::span<const Request> requests);

}  // namespace plumbline::checker
