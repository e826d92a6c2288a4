#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "nodes/fiber/sync.h"
#include "nodes/world/world.h"
#include "scenarios/subjects/maelstrom/child.h"
#include "sim/operating_system.h"

namespace plumbline::programs {

class ProgramCluster;

// One start of a program as a simulated node. Each message and each timer is one step of its child.
// If work takes time, the child ends its step early, and asks for a timer to go on.
class ProgramNode final : public Node {
 public:
  ProgramNode(World& world, ProgramCluster& cluster);

  // With the role and the term that the node has reported last.
  const Done& state() const { return state_; }
  bool is_set_up() const { return setup_.empty(); }
  // The rest of a sentence, if the node has not answered its setup, or has sent nothing since.
  std::optional<std::string> describe_silence() const;
  void write_cores();
  // After the run, because it ends the program.
  frames::Stacks take_stacks() const { return child_.take_stacks(); }

 private:
  void note_cores(const Step& step);
  void receive(NodeId from, BytesView line);
  void step(std::string_view message);
  Json step_members(bool has_message);
  std::string name() const;
  bool is_straced() const;
  bool is_flooding(std::size_t messages);
  void take_state(Done done);
  void route(Message message);
  void take_setup_answer(const Json& body);
  void continue_setup();
  void stop(const Stopped& stopped);

  World& world_;
  ProgramCluster& cluster_;
  const sim::Boot boot_ = sim::OperatingSystem::of(world_).boot();
  mutable Child child_;
  std::deque<Message> setup_;  // the first one awaits its answer
  std::vector<std::string> early_requests_;
  fiber::Channel<Message> disk_requests_;
  Done state_;
  std::optional<TimerId> timer_;
  std::string log_;
  std::uint64_t messages_in_ = 0;
  std::optional<std::uint64_t> seeded_future_;
  bool was_asked_ = false;
  bool has_sent_ = false;
  bool has_disk_error_ = false;
  bool has_stopped_ = false;
  Instant second_began_;
  std::size_t work_in_second_ = 0;
};

}  // namespace plumbline::programs
