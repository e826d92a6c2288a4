#pragma once

#include <functional>
#include <utility>

#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {

// Records a write for each call of its script, which returns whether that has succeeded.
class ScriptedClient : public ClientLoop {
 public:
  using Script = std::function<bool(Yield&, ClientContext&, std::uint64_t n)>;
  ScriptedClient(ClientContext context, Script script)
      : ClientLoop(context, Pace::kAfterAnswer), script_(std::move(script)) {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const std::size_t index = context_.recorder.invoked(context_.slot.id, checker::Function::kWrite,
                                                        "k", {checker::Value(unique_value(n))});
    const bool is_done = script_(yield, context_, n);
    context_.recorder.answered(index, is_done ? checker::Outcome::kOk : checker::Outcome::kFail);
  }

  Script script_;
};

}  // namespace plumbline::scenarios
