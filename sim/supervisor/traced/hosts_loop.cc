#include <unistd.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <map>
#include <span>
#include <utility>

#include "sim/supervisor/traced/file_model.h"
#include "sim/supervisor/traced/host.h"
#include "sim/supervisor/traced/namespaces.h"
#include "sim/supervisor/traced/sockets/socket_model.h"

namespace plumbline::programs::supervisor {
namespace {

constexpr std::chrono::seconds kHangAfter(20);
constexpr unsigned kStepsOnOneCore = 256;

using process_note::BeginStep;
using process_note::Open;
using process_note::ToSimulator;
using process_note::ToSupervisor;

struct Incarnation {
  Incarnation(const Open& open, const BeginStep& step, std::uint64_t seed, Children& children)
      : program(seed, children), host{step.node, open.servers, open.host_folders, program, seed} {
    program.host = &host;
    if (step.is_straced) program.strace.emplace(program.scheduler, /*is_on_host=*/true);
    program.set_clocks(step.monotonic_ns, step.wall_ns);
    host.models.push_back(make_process_model(host));
    host.models.push_back(make_socket_model(host));

    host.models.push_back(make_file_model(host));
    show_checkout(open.view);  // the host's own /tmp may have hidden it
  }

  Program program;
  Host host;
};

process_note::Done done_note(const Host& host) {
  std::optional<Nanos> first = host.program.next_deadline();
  for (const auto& model : host.models) {
    const std::optional<Nanos> deadline = model->next_deadline();
    if (deadline && (!first || deadline < first)) first = deadline;
  }
  const Word clocks = host.program.clock_page.take_read_clocks();
  return {host.program.hash_of_calls, first, clocks != 0, (clocks & kWallClocks) != 0};
}

class AllHosts {
 public:
  explicit AllHosts(const Open& open) : open_(open) {}

  std::vector<Note> step(std::span<const Note> notes) {
    const auto step = ToSupervisor::decode_as<BeginStep>(notes.front());
    children_.begin_step();
    if (notes.size() > 1 && ToSupervisor::holds<process_note::Boot>(notes[1])) {
      boot(step, ToSupervisor::decode_as<process_note::Boot>(notes[1]).seed);
      notes = notes.subspan(1);
    }
    if (std::exchange(entered_, step.node) != step.node) namespaces_.at(step.node).enter();
    Host& host = running_.at(step.node).host;
    host.program.set_clocks(step.monotonic_ns, step.wall_ns);
    if (notes.size() > 1 && ToSupervisor::holds<process_note::ShutDown>(notes[1]))
      return shut_down(host);
    try {
      for (const Note& note : notes.subspan(1))
        host.models.at(static_cast<int>(note.topic))->take(note);
      host.program.run_threads();
      host.send(done_note(host));
    } catch (const Stopped& stopped) {
      // How far a program gets in an endless step depends on the machine, so only its log counts.
      std::erase_if(host.notes,
                    [](const Note& note) { return !ToSimulator::holds<process_note::Log>(note); });
      host.send(stopped);
    }
    for (std::string& path : std::exchange(host.program.new_inputs, {})) {
      host.notes.insert(host.notes.end() - 1,
                        ToSimulator::encode(process_note::MachineFile{std::move(path)}));
    }
    if (host.program.strace) {
      const bool has_stopped = ToSimulator::holds<Stopped>(host.notes.back());
      const process_note::SystemCalls calls{host.program.strace->take_lines(has_stopped)};
      host.notes.insert(host.notes.begin(), ToSimulator::encode(calls));
    }
    children_.end_step();
    return std::exchange(host.notes, {});
  }

 private:
  void boot(const BeginStep& step, std::uint64_t seed) {
    namespaces_.erase(step.node);
    shared_.enter_new_host();
    const std::string root = namespaces_[entered_ = step.node].root();
    Host& host = running_.try_emplace(step.node, open_, step, seed, children_).first->second.host;
    host.send(process_note::Root{root});
  }

  std::vector<Note> shut_down(Host& host) {
    for (const auto& model : host.models) model->shut_down();
    host.send(done_note(host));
    std::vector<Note> notes = std::exchange(host.notes, {});
    while (!host.program.threads.empty())
      host.program.remove_command(host.program.threads.begin()->second.command);
    running_.erase(host.node);
    return notes;
  }

  const Open& open_;
  Children children_{kHangAfter, kStepsOnOneCore};
  Namespaces shared_;
  std::map<std::int64_t, Namespaces> namespaces_;  // also of hosts that are down, for their files
  std::map<std::int64_t, Incarnation> running_;
  std::int64_t entered_ = 0;
};

}  // namespace

int serve_hosts(const Open& open) {
  std::signal(SIGPIPE, SIG_IGN);
  try {
    leave_machine(open.servers);
    show_checkout(open.view);
    AllHosts hosts(open);
    send_notes(STDIN_FILENO, {ToSimulator::encode(process_note::Done{})});
    for (std::vector<Note> notes; !(notes = receive_notes(STDIN_FILENO)).empty();)
      send_notes(STDIN_FILENO, hosts.step(notes));
    return 0;
  } catch (const Stopped& stopped) {
    send_notes(STDIN_FILENO, {ToSimulator::encode(stopped)});
  } catch (const std::filesystem::filesystem_error& error) {
    send_notes(STDIN_FILENO, {ToSimulator::encode(Stopped{"cannot-start", error.what()})});
  }
  return 1;
}

}  // namespace plumbline::programs::supervisor
