#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "checker/history/history.h"
#include "checker/history/notes.h"

namespace plumbline::checker {

// What was written to one key or account, and what each server has of it in the end.
struct FinalKey {
  enum class Shape : std::uint8_t {
    kElements,  // each write adds an element
    kRegister,  // each write replaces the value
    kSum,       // each write adds an amount
  };
  struct Write {
    const Operation* operation = nullptr;
    Value value;
    bool is_acknowledged = false;  // otherwise it may or may not have happened
  };
  struct Copy {
    const Operation* read = nullptr;
    Value content;  // of kElements: a list, which is sorted if the model has no order
  };

  Shape shape = Shape::kElements;
  std::vector<Write> writes;                // in the order of their calls
  std::map<std::string_view, Copy> copies;  // by server
  std::optional<std::int64_t> initial;      // of kSum, if the history shows it
  std::size_t perhaps_taken = 0;            // elements that unanswered dequeues may have removed
};

// Empty without final reads, and for a model that has none. The result points into the history.
// A counter begins with `initial`. REQUIRES: the history has no fault.
std::map<Value, FinalKey> final_keys(const History& history, std::string_view model,
                                     const Value& initial);

}  // namespace plumbline::checker
