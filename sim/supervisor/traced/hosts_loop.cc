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

real::FolderView view_in(const Note& open) {
  const std::vector<std::string> paths = split_list(open.text);
  return paths.empty() ? real::FolderView() : real::FolderView{paths.at(0), paths.at(1)};
}

struct Incarnation {
  Incarnation(const Note& open, const Note& step, std::uint64_t seed, Children& children)
      : program(seed, children),
        host{static_cast<std::int64_t>(step.id), open.a, split_list(open.bytes), program, seed} {
    program.host = &host;
    program.set_clocks(step.a, step.b);
    host.models.push_back(make_process_model(host));
    host.models.push_back(make_socket_model(host));

    host.models.push_back(make_file_model(host));
    show_checkout(view_in(open));  // the host's own /tmp may have hidden it
  }

  Program program;
  Host host;
};

Note done_note(const Host& host) {
  std::optional<Nanos> first = host.program.next_deadline();
  for (const auto& model : host.models) {
    const std::optional<Nanos> deadline = model->next_deadline();
    if (deadline && (!first || deadline < first)) first = deadline;
  }
  return process_note(ProcessVerb::kDone,
                      {.id = host.program.hash_of_calls, .a = first.value_or(-1)});
}

Note stopped_note(const Stopped& stopped) {
  return process_note(ProcessVerb::kStopped, {.text = stopped.kind, .bytes = stopped.text});
}

class AllHosts {
 public:
  explicit AllHosts(const Note& open) : open_(open) {}

  std::vector<Note> step(std::span<const Note> notes) {
    const Note& step = notes.front();
    const auto begins_with = [&](ProcessVerb verb) {
      return notes.size() > 1 && has_verb(notes[1], verb);
    };
    children_.begin_step();
    if (begins_with(ProcessVerb::kBoot)) {
      boot(step, notes[1].id);
      notes = notes.subspan(1);
    }
    if (std::exchange(entered_, step.id) != step.id) namespaces_.at(step.id).enter();
    Host& host = running_.at(step.id).host;
    host.program.set_clocks(step.a, step.b);
    if (begins_with(ProcessVerb::kShutDown)) return shut_down(host);
    try {
      for (const Note& note : notes.subspan(1))
        host.models.at(static_cast<int>(note.topic))->take(note);
      host.program.run_threads();
      host.notes.push_back(done_note(host));
    } catch (const Stopped& stopped) {
      // How far a program gets in an endless step depends on the machine, so only its log counts.
      std::erase_if(host.notes,
                    [](const Note& note) { return !has_verb(note, ProcessVerb::kLog); });
      host.notes.push_back(stopped_note(stopped));
    }
    for (std::string& path : std::exchange(host.program.new_inputs, {})) {
      host.notes.insert(host.notes.end() - 1,
                        process_note(ProcessVerb::kMachineFile, {.text = std::move(path)}));
    }
    children_.end_step();
    return std::exchange(host.notes, {});
  }

 private:
  void boot(const Note& step, std::uint64_t seed) {
    namespaces_.erase(step.id);
    shared_.enter_new_host();
    const std::string root = namespaces_[entered_ = step.id].root();
    Host& host = running_.try_emplace(step.id, open_, step, seed, children_).first->second.host;
    host.notes.push_back(process_note(ProcessVerb::kRoot, {.text = root}));
  }

  std::vector<Note> shut_down(Host& host) {
    for (const auto& model : host.models) model->shut_down();
    host.notes.push_back(done_note(host));
    std::vector<Note> notes = std::exchange(host.notes, {});
    while (!host.program.threads.empty())
      host.program.remove_command(host.program.threads.begin()->second.command);
    running_.erase(host.node);
    return notes;
  }

  const Note& open_;
  Children children_{kHangAfter, kStepsOnOneCore};
  Namespaces shared_;
  std::map<std::uint64_t, Namespaces> namespaces_;  // also of hosts that are down, for their files
  std::map<std::uint64_t, Incarnation> running_;
  std::uint64_t entered_ = 0;
};

}  // namespace

int serve_hosts(const Note& open) {
  std::signal(SIGPIPE, SIG_IGN);
  try {
    leave_machine(open.a);
    show_checkout(view_in(open));
    AllHosts hosts(open);
    send_notes(STDIN_FILENO, {process_note(ProcessVerb::kDone)});
    for (std::vector<Note> notes; !(notes = receive_notes(STDIN_FILENO)).empty();)
      send_notes(STDIN_FILENO, hosts.step(notes));
    return 0;
  } catch (const Stopped& stopped) {
    send_notes(STDIN_FILENO, {stopped_note(stopped)});
  } catch (const std::filesystem::filesystem_error& error) {
    send_notes(STDIN_FILENO, {stopped_note({"cannot-start", error.what()})});
  }
  return 1;
}

}  // namespace plumbline::programs::supervisor
