#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/stores/model/cores.h"

namespace plumbline::model {

// Models whose state is a value that can be copied. The engine keeps the choices that lead to a
// state, so a value needs no encoding.

// A state offers its steps in a fixed order, and makes the one that is chosen.
class Choice {
 public:
  explicit Choice(std::optional<Action> wanted = {}, std::vector<std::string>* words = nullptr)
      : wanted_(wanted), words_(words) {}

  // True: make this step, and offer no more. Each % in the text stands for a number.
  bool offer(std::string_view text, std::size_t first = 0, std::size_t second = 0);
  Action offered() const { return offered_; }

 private:
  std::optional<Action> wanted_;
  std::vector<std::string>* words_;
  Action offered_ = 0;
};

class ValueState {
 public:
  virtual ~ValueState() = default;
  virtual std::unique_ptr<ValueState> copy() const = 0;
  virtual void step(Choice& choice) = 0;
  virtual std::uint64_t fingerprint() const = 0;

  std::optional<Finding> finding;
};

// A word of a scope, which is written NAME=NUMBER.
struct Bound {
  std::string name;
  std::string meaning;
  int least = 0;  // also when a scope leaves it out
  int most = 0;
};
using Bounds = std::map<std::string, int>;

// Fills in the words and the functions.
Core with_values(Core core, std::vector<Bound> bounds,
                 std::function<std::unique_ptr<ValueState>(const Bounds&)> make);

Core two_phase_core();
Core partition_core();
Core witness_core();
Core space_core();

}  // namespace plumbline::model
