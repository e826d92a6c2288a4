#pragma once

#include <functional>
#include <optional>
#include <string>

#include "nodes/controller/router.h"

namespace plumbline::controller {

// A response with a JSON list of any length, of which one page at a time is in memory. No
// transaction is open while the client reads.
struct LongList {
  struct Page {
    std::optional<Refusal> refusal;
    Bytes elements;                   // with commas between them
    std::optional<std::string> next;  // none: this is the last page
    Room room = {};
  };

  Bytes head;  // up to the opening bracket
  Bytes tail;
  Revision revision;
  // Also called after the handler of the request has returned.
  std::function<Page(Yield&, const std::string& after)> read;
};

// The same list, whose pages wait for room in the budget.
LongList within_budget(World& world, LongList list);

// With the parameter `limit`, only the first page is sent.
http1::Response respond_with(Yield& yield, const Call& call, LongList list);

}  // namespace plumbline::controller
