#pragma once

#include <memory>
#include <string>
#include <vector>

#include "nodes/fiber/fiber.h"
#include "nodes/trace/text_sink.h"
#include "nodes/world/world.h"
#include "sim/engine.h"
#include "sim/machine.h"
#include "sim/net/connections.h"
#include "sim/net/net.h"
#include "sim/operating_system.h"

namespace plumbline::sim {

class SimConnectionThreads;
class SimDisk;
class SimWorkers;

// The timers of one incarnation, on its own clock. A sleeping fiber is a timer that wakes it.
class Timers {
 public:
  Timers(Engine& engine, Machine& machine) : engine_(engine), machine_(machine) {}

  TimerId add(Instant when, UniqueFunction<void()> call);
  void cancel(TimerId timer);
  // The machine's clock changed: what was computed from it is computed anew.
  void rearm();
  // Drops all calls without running them.
  void clear();
  std::size_t count() const { return timers_.size() - free_.size(); }

 private:
  struct Timer {
    Instant when;
    UniqueFunction<void()> call;
    EventHandle event;
    std::uint32_t generation = 0;
  };

  void arm(std::uint32_t slot);
  void fire(std::uint32_t slot, std::uint32_t generation);
  void free_slot(std::uint32_t slot);

  Engine& engine_;
  Machine& machine_;
  std::vector<Timer> timers_;
  std::vector<std::uint32_t> free_;
};

// One incarnation of a node: its World, its fibers, and the ports behind that World. Ends with the
// incarnation; from stop() on, which comes before the node is destroyed, no port has any effect.
class Runtime final : private Clock,
                      private OperatingSystem,
                      private Transport,
                      private RoutedStreams,
                      private Random,
                      private trace::TextSink {
 public:
  Runtime(Engine& engine, Net& net, Connections& connections, Machine& machine);
  ~Runtime() override;

  World& world() { return world_; }
  fiber::Scheduler& scheduler() { return scheduler_; }
  SimDisk& disk() { return *disk_; }
  SimWorkers& workers() { return *workers_; }
  Timers& timers() { return timers_; }
  Interception& interception() { return engine_.interception; }
  bool knows_host(std::string_view host) const { return connections_.find(host) != nullptr; }
  // For nodes/base/ledger_marks.h.
  std::uint64_t note_queued();
  void note_taken(std::uint64_t ticket);
  void name_call(std::string_view host, std::string_view kind);
  void begin_request(const void* request, std::string_view host, std::string_view form);
  void end_request(const void* request, marks::Answer answer, std::string_view detail);
  Ledger& ledger() { return engine_.ledger; }
  marks::Holding hold(std::string_view name);
  Holdings holdings() const;
  // The next random number for rand() and its relatives.
  std::uint64_t draw_for_libc() { return bits(Key("libc.random").with(libc_draws_++)); }

  // Runs `call` and then every fiber that is ready.
  template <class Fn>
  void run(Fn&& call) {
    running_ = true;
    call();
    scheduler_.run_ready();
    running_ = false;
  }
  bool running() const { return running_; }
  // A message for this incarnation; false when nobody receives yet.
  bool deliver(NodeId from, BytesView payload);
  bool has_close_handler() const { return static_cast<bool>(close_handler_); }
  void report_close(NodeId peer);
  void note_pause();

  bool ending() const { return ending_; }
  // Nothing that the node does from now on has an effect; its next wait never ends.
  void stop();
  // Unwinds the fibers and drops what ports hold for the node. The node itself is destroyed between
  // the two steps.
  void unwind();
  void drop_callbacks();

 private:
  NodeId node_named(std::string_view host) const;

  Instant now() const override { return machine_.clock.instant(engine_.now); }
  WallTime wall() const override { return machine_.clock.wall(engine_.now); }

  TaskId spawn(const char* name, UniqueFunction<void(Yield&)> body) override;
  void cancel(TaskId task) override;
  void sleep_until(Yield& yield, Instant when) override;
  TimerId call_at(Instant when, UniqueFunction<void()> call) override;
  void cancel_timer(TimerId timer) override;
  void halt(std::string reason) override;
  void restart(std::string reason) override;
  void end_soon();
  Boot boot() const override {
    return {machine_.booted_in, machine_.clock.origin() - machine_.boot_origin};
  }
  QuietSpan quiet_span() override;
  void set_resume_handler(UniqueFunction<void()> handler) override {
    resume_handler_ = std::move(handler);
  }
  std::optional<PreemptionOrder> take_preemption_order() override {
    return interception().take_preemption_order(machine_);
  }
  void note_preemption(const Preemption& preemption) override {
    interception().note_preemption(machine_, preemption);
  }

  void send(NodeId to, MessageLabel label, Bytes payload) override;
  void set_receiver(Receiver receiver) override;
  void set_close_handler(CloseHandler handler) override;

  Result<std::unique_ptr<Listener>> listen(const Address& address) override;
  Result<std::unique_ptr<Stream>> connect(Yield& yield, const Address& address) override;
  Result<std::unique_ptr<Stream>> connect_on(Yield& yield, const Address& address,
                                             Route route) override;

  std::uint64_t bits(const Key& key) override;
  std::uint64_t below(const Key& key, std::uint64_t bound) override;

  void emit(const trace::Kind& kind, std::uint64_t a, std::uint64_t b, std::uint64_t c,
            std::uint64_t d) override;
  void reached(const trace::Probe& probe) override;
  void log(std::string_view text) override;

  Engine& engine_;
  Net& net_;
  Connections& connections_;
  Machine& machine_;
  fiber::Scheduler scheduler_;
  Timers timers_;
  std::unique_ptr<SimDisk> disk_;
  std::unique_ptr<SimWorkers> workers_;
  std::unique_ptr<SimConnectionThreads> connection_threads_;  // may be null
  Receiver receiver_;
  CloseHandler close_handler_;
  UniqueFunction<void()> resume_handler_;
  World world_;
  std::map<std::string, marks::Holding, std::less<>> held_;  // each use but this one counts
  std::uint64_t libc_draws_ = 0;
  bool running_ = false;
  bool ending_ = false;
};

}  // namespace plumbline::sim
