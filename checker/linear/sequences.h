#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "checker/history/value.h"
#include "checker/linear/model.h"
#include "checker/linear/value_numbers.h"

namespace plumbline::checker {

using Token = std::int32_t;

// Numbers for values and for sequences of values: nil, the empty sequence, and a tree in which a
// child is its parent with one token more. Appending and comparing cost O(1) whatever the length.
// A child's number is greater than its parent's.
class Sequences {
 public:
  static constexpr State kNil = 0;
  static constexpr State kEmpty = 1;

  Sequences();

  // The values must outlive this object: their addresses are kept, not copies.
  Token token(const Value& value) { return static_cast<Token>(tokens_.number(value)); }
  State child(State parent, Token token);
  State child(State parent, const Value& value);
  // The sequence of tokens_of(value); kNil for nil.
  State of(const Value& value);

  // Of every node but kNil and kEmpty.
  State parent(State node) const { return nodes_[node].parent; }
  Token last(State node) const { return nodes_[node].token; }

  const Value& value(Token token) const { return tokens_.value(token); }

  std::size_t nodes() const { return nodes_.size(); }
  std::size_t tokens() const { return tokens_.size(); }

  // [1, 2], nil, []; a sequence of one is written as its token, unless of() has met a list.
  std::string text(State node) const;

 private:
  struct Node {
    State parent = kNil;
    Token token = -1;
    State newest_child = kNil;  // Most walks follow the path of the walk before.
  };
  struct Mix {
    std::size_t operator()(std::uint64_t key) const { return (key * 0x9e3779b97f4a7c15ULL) >> 13; }
  };

  bool has_lists_ = false;
  std::vector<Node> nodes_;
  ValueNumbers tokens_;
  std::unordered_map<std::uint64_t, State, Mix> children_;
};

}  // namespace plumbline::checker
