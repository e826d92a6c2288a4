#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/interceptor.h"

namespace plumbline {
class Yield;
}

namespace plumbline::sim {

struct Engine;
struct Machine;

// Where the ports and the marks of nodes/base/marks.h ask the Interceptor, and record its answers.
// Without one, nothing here has an effect.
class Interception {
 public:
  explicit Interception(Engine& engine) : engine_(engine) {}

  void set_interceptor(Interceptor* interceptor);
  void begin_event(NodeId node);
  void note_start(NodeId node);
  void note_arrival(NodeId node, NodeId from);

  void stall_at_mark(Yield& yield, const Machine& machine, std::string_view mark);
  // The point is named by the running task and `place`, such as "after a sleep".
  void stall_at_port(Yield& yield, const Machine& machine, std::string_view place);
  bool loses_answer(Yield& yield, const Machine& machine, std::string_view mark);
  bool takes_unusual_path(const Machine& machine, std::string_view mark);
  std::optional<PreemptionOrder> take_preemption_order(const Machine& machine);
  void note_preemption(const Machine& machine, const Preemption& preemption);

  // Names last until they are used, or to the end of the event. An empty `host` stands for any.
  void name_message(std::string_view kind) { message_name_ = kind; }
  void name_call(std::string_view host, std::string_view kind);
  std::string take_message_name() { return std::exchange(message_name_, {}); }

  Hold* hold_message(const Machine& from, NodeId to, std::string_view kind);
  Hold* hold_call(const Machine& from, const Machine& to);
  // Called when the hold has its `release`.
  void record_hold(const Machine& from, NodeId to, const Hold& hold);
  // The ticket of Mishaps for what this fault delivers late.
  std::uint32_t ticket_of(std::uint32_t fault, bool is_repetition);

 private:
  struct CallName {
    std::string host;
    std::string kind;
  };

  bool applies_to(const Machine& machine) const;
  void stall(Yield& yield, const Machine& machine, std::string_view point, Hold* hold);

  Engine& engine_;
  Interceptor* interceptor_ = nullptr;
  NodeId last_node_;
  std::string message_name_;
  std::vector<CallName> call_names_;
  std::string subject_;  // of the last question to the interceptor
};

}  // namespace plumbline::sim
