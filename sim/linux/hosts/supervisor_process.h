#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/hosts/snapshots.h"
#include "sim/linux/protocol/process_notes.h"
#include "sim/linux/supervisor/core_follower.h"

namespace plumbline::hosts {

using supervisor::Note;

// The supervisor of one run, as the simulator sees it. The supervisor needs a process of its own,
// because it enters namespaces, and waits for any child. Simulated code may use this class.
//
// Its answers follow from the requests. So while a run asks what an earlier one has asked, it gets
// the recorded answers, and no supervisor runs. At its first other request, it forks the last
// snapshot that it has passed, and repeats its requests from there. A run parks its world where its
// caller says so, and now and then while it repeats steps that another run has had too.
//
// Within a `span`, the supervisor makes a host's next steps ahead, and their answers wait here. If
// the run then asks for anything else, it too goes back to its last snapshot.
//
// Order of calls: exchange() sends the requests of process_notes.h, beginning with Open. The
// destructor waits until the supervisor has ended all programs.
//
// Invariants
//  1. No answer depends on which snapshots exist. Real time decides only where they are taken.
//  2. Each request has an answer. If the supervisor could not start or has died, the answer is a
//     Stopped that names the cause.
class SupervisorProcess {
 public:
  // What other runs may take from this one, and it from them.
  enum class Sharing : std::uint8_t { kNothing, kWorld, kCommand };

  explicit SupervisorProcess(Sharing sharing);
  SupervisorProcess(const SupervisorProcess&) = delete;
  ~SupervisorProcess();

  // The answer ends with Done, AllStacks, AskContents or Stopped.
  // REQUIRES: no earlier answer has ended with Stopped.
  std::vector<Note> exchange(const std::vector<Note>& notes,
                             const std::optional<supervisor::process_note::RunOn>& span = {});
  // The prefix under which this process finds the files of a node, until the next exchange.
  std::string root_of(std::int64_t node);
  // What `read` returns, which reads those files. It may not be called if a run has recorded that.
  std::string recall(std::string_view subject, const std::function<std::string()>& read);

  // Does nothing if some state has no copy.
  void park();
  // From now on, the real files of the hosts stay the same ones.
  void stop_parking() { keeps_past_ = false; }
  // Ends the run. Without `is_fit`, or if the only command has no copy, the result has no process.
  supervisor::KeeperAddress park_command(bool is_fit);

 private:
  using Time = std::chrono::steady_clock::duration;
  struct Passed {
    Snapshots::Id snapshot;
    std::size_t exchanges;  // that lead to it
  };

  std::optional<std::string_view> follow_snapshots(std::uint64_t key);
  void record(Exchange exchange);
  void connect();
  bool begin_with(Descriptor connection, std::size_t exchanges);
  std::string ask(std::string_view frame);
  std::string ask_ahead(std::vector<Note> notes, const supervisor::process_note::RunOn& span);
  Note ask_aside(const Note& request);
  // `has_parted`: the run has followed a snapshot up to here.
  bool is_worth_parking(bool has_parted) const;
  std::optional<Snapshots::Id> publish(const supervisor::KeeperAddress& keeper, bool is_world);

  Snapshots* snapshots_;
  // PLUMBLINE_FORKS. With 0, no world is parked. Otherwise one exchange in so many parks it, to
  // test forks, and the run prints how that has gone.
  std::optional<std::uint64_t> fork_every_;
  std::uint64_t key_ = 0;
  // Since the start, as long as the run may need another supervisor.
  bool keeps_past_;
  bool parks_by_itself_;
  std::vector<Exchange> past_;
  std::size_t past_bytes_ = 0;
  std::vector<Passed> passed_;
  std::vector<Snapshots::Reader> readers_;  // of the snapshots that the run may yet reach

  Descriptor connection_;       // not open while the answers are recorded ones
  std::deque<Exchange> ahead_;  // while it has any, `past_` is complete
  std::optional<supervisor::Stopped> failure_;
  std::map<std::string, int> attempts_;  // to park, by their obstacles
  pid_t id_ = 0;
  supervisor::CoreFollower core_;
  Time worked_{};     // by the supervisor, since the last snapshot
  Time park_cost_{};  // of the last attempt, with its fork
};

}  // namespace plumbline::hosts
