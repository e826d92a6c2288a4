#include "checker/linear/sequences.h"

#include <algorithm>

namespace plumbline::checker {

Sequences::Sequences() : nodes_(2) {}

State Sequences::child(State parent, Token token) {
  const std::uint64_t key =
      static_cast<std::uint64_t>(parent) << 32 | static_cast<std::uint32_t>(token);
  const auto [at, fresh] = children_.try_emplace(key, static_cast<State>(nodes_.size()));
  if (fresh) nodes_.push_back({parent, token, kNil});
  nodes_[parent].newest_child = at->second;
  return at->second;
}

State Sequences::child(State parent, const Value& value) {
  const State newest = nodes_[parent].newest_child;
  if (newest != kNil && tokens_.value(last(newest)) == value) return newest;
  return child(parent, token(value));
}

State Sequences::of(const Value& value) {
  has_lists_ = has_lists_ || value.is_list();
  State state = value.is_nil() ? kNil : kEmpty;
  for (const Value& token : tokens_of(value)) state = child(state, token);
  return state;
}

std::string Sequences::text(State node) const {
  if (node == kNil) return "nil";
  Value::List list;
  for (State n = node; n > kEmpty; n = nodes_[n].parent) list.push_back(value(last(n)));
  if (list.size() == 1 && !has_lists_) return to_text(list[0]);
  std::reverse(list.begin(), list.end());
  return to_text(Value(std::move(list)));
}

}  // namespace plumbline::checker
