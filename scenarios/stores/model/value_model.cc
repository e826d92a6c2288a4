#include "scenarios/stores/model/value_model.h"

#include <algorithm>
#include <utility>

#include "nodes/base/parse_number.h"

namespace plumbline::model {
namespace {

using Value = std::unique_ptr<ValueState>;

Value value_after(const ValueState& state, Action action) {
  Value next = state.copy();
  Choice choice(action);
  next->step(choice);
  return next;
}

std::vector<std::string> steps_of(ValueState& state) {
  std::vector<std::string> words;
  Choice none({}, &words);
  state.step(none);
  return words;
}

// A path has a byte for each step. Paths that follow each other mostly begin alike.
class ValueWalker final : public Walker {
 public:
  explicit ValueWalker(Value first) { along_.push_back(std::move(first)); }

  void expand(BytesView path, Successors& out) override {
    along_.resize(1 + (std::mismatch(path.begin(), path.end(), path_.begin(), path_.end()).first -
                       path.begin()));
    for (const char action : path.substr(along_.size() - 1))
      along_.push_back(value_after(*along_.back(), static_cast<unsigned char>(action)));
    path_ = path;
    Choice all;
    along_.back()->step(all);
    PLUMB_ASSERT(all.offered() <= UINT8_MAX);
    for (Action action = 0; action < all.offered(); ++action) {
      const Value next = value_after(*along_.back(), action);
      if (next->finding) return out.broken(action, *next->finding);
      if (out.is_new(next->fingerprint())) out.add(action, path_ + static_cast<char>(action));
    }
  }

 private:
  Bytes path_;
  std::vector<Value> along_;
};

class ValueModel final : public Model {
 public:
  explicit ValueModel(Value first) : first_(std::move(first)) {}

  std::unique_ptr<Walker> walker() override {
    return std::make_unique<ValueWalker>(first_->copy());
  }
  Bytes initial() override { return {}; }
  std::uint64_t fingerprint_of_initial() override { return first_->fingerprint(); }
  Bytes save_parts() override { return {}; }
  bool load_parts(BytesView parts) override { return parts.empty(); }
  std::uint64_t table_bytes() const override { return 0; }

  std::vector<std::string> words(const std::vector<Action>& path) override {
    std::vector<std::string> all;
    Value state = first_->copy();
    for (const Action action : path) {
      all.push_back(steps_of(*state).at(action));
      state = value_after(*state, action);
    }
    return all;
  }

 private:
  Value first_;
};

class ValueStory final : public Story {
 public:
  explicit ValueStory(Value first) : state_(std::move(first)) {}

  std::optional<std::string> make(const std::string& step) override {
    const std::vector<std::string> possible = steps_of(*state_);
    const auto found = std::find(possible.begin(), possible.end(), step);
    if (found == possible.end()) return "the state has no such step";
    state_ = value_after(*state_, static_cast<Action>(found - possible.begin()));
    lines_.push_back(step);
    return std::nullopt;
  }
  const std::optional<Finding>& finding() const override { return state_->finding; }
  std::vector<std::string> take_lines() override { return std::exchange(lines_, {}); }

 private:
  Value state_;
  std::vector<std::string> lines_;
};

std::string range_text(const Bound& bound) {
  return bound.name + "=" + std::to_string(bound.least) + ".." + std::to_string(bound.most);
}

Result<Bounds> parse_bounds(const std::vector<Bound>& known, std::string_view text) {
  Bounds bounds;
  std::string all;
  for (const Bound& one : known) {
    bounds[one.name] = one.least;
    all += " " + range_text(one);
  }
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(text.size(), word.size() + 1));
    const auto bound = std::find_if(known.begin(), known.end(), [&](const Bound& one) {
      return word.starts_with(one.name + "=");
    });
    const auto number = parse_number<int>(word.substr(word.find('=') + 1));
    if (bound == known.end() || !number || *number < bound->least || *number > bound->most) {
      return Error{Errc::kInvalid, "\"" + std::string(word) + "\" is none of" + all};
    }
    bounds[bound->name] = *number;
  }
  return bounds;
}

}  // namespace

bool Choice::offer(std::string_view text, std::size_t first, std::size_t second) {
  if (words_ != nullptr) {
    std::string& words = words_->emplace_back();
    for (const char c : text)
      words += c == '%' ? std::to_string(std::exchange(first, second)) : std::string(1, c);
  }
  return wanted_ == offered_++;
}

Core with_values(Core core, std::vector<Bound> bounds,
                 std::function<std::unique_ptr<ValueState>(const Bounds&)> make) {
  for (const Bound& one : bounds) core.words.push_back(range_text(one) + ": " + one.meaning);
  core.parse = [bounds](const std::string& text) -> Result<std::string> {
    const Result<Bounds> parsed = parse_bounds(bounds, text);
    if (!parsed) return parsed.error();
    std::string own;
    for (const Bound& one : bounds)
      own += (own.empty() ? "" : " ") + one.name + "=" + std::to_string(parsed->at(one.name));
    return own;
  };
  const auto first = [bounds, make](const std::string& scope) {
    return make(*parse_bounds(bounds, scope));
  };
  core.model = [first](const std::string& scope) {
    return std::make_unique<ValueModel>(first(scope));
  };
  core.story = [first](const std::string& scope) {
    return std::make_unique<ValueStory>(first(scope));
  };
  return core;
}

}  // namespace plumbline::model
