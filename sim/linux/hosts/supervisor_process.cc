#include "sim/linux/hosts/supervisor_process.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ranges>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/parse_number.h"
#include "sim/linux/protocol/file_notes.h"
#include "sim/simulated_code.h"
#include "sim/vitals.h"

namespace plumbline::hosts {
namespace {

namespace process_note = supervisor::process_note;
using process_note::ToSimulator;
using process_note::ToSupervisor;
using supervisor::Stopped;
using Clock = std::chrono::steady_clock;

constexpr std::size_t kPastBytesMax = 256 << 20;
// One exchange in so many shows whether another run has come the same way.
constexpr std::uint64_t kMeetEvery = 16;
// Between two snapshots lies at least this much work, and so many times the cost of one.
constexpr std::chrono::milliseconds kWorkMin(100);
constexpr int kWorkPerCost = 6;

std::optional<std::uint64_t> forks_of_shell() {
  const char* const text = std::getenv("PLUMBLINE_FORKS");
  return text == nullptr ? std::nullopt : parse_number<std::uint64_t>(text);
}

void count_cpu_times(const process_note::CpuTimes& times) {
  const auto of = [&](supervisor::Role role) {
    return times.of_roles_ns.at(std::to_underlying(role)) / 1'000;
  };
  using enum supervisor::Role;
  sim::hosted_times() += {of(kServer), of(kClient), of(kProbe), times.of_supervisor_ns / 1'000};
}

bool ends_answer(const Note& note) {
  return ToSimulator::holds<process_note::Done>(note) ||
         supervisor::file_note::ToSimulator::holds<supervisor::file_note::AskContents>(note) ||
         ToSimulator::holds<process_note::AllStacks>(note) || ToSimulator::holds<Stopped>(note);
}

}  // namespace

SupervisorProcess::SupervisorProcess(Sharing sharing) {
  const sim::OutsideScope outside;
  snapshots_ = &Snapshots::shared();
  fork_every_ = forks_of_shell();
  keeps_past_ =
      sharing == Sharing::kCommand || (fork_every_ ? *fork_every_ > 0 : sharing == Sharing::kWorld);
  parks_by_itself_ = sharing != Sharing::kCommand;
  key_ = parks_by_itself_ ? 0 : 1;  // so a command never arrives at the snapshot of a world
  if (!keeps_past_) return;
  for (const Snapshots::Id first : snapshots_->after(0))
    readers_.push_back(snapshots_->read(first));
}

SupervisorProcess::~SupervisorProcess() {
  const sim::OutsideScope outside;
  if (fork_every_ && !attempts_.empty()) {
    std::fprintf(stderr, "PLUMBLINE_FORKS: a run has ended\n");
    for (const auto& [obstacle, count] : attempts_)
      std::fprintf(stderr, "  %d %s%s\n", count,
                   obstacle.empty() ? "forks" : "times no fork: ", obstacle.c_str());
  }
  if (connection_.get() < 0) return;
  ahead_.clear();
  const Note last = ask_aside(ToSupervisor::encode(process_note::Close{}));
  if (ToSimulator::holds<process_note::CpuTimes>(last))
    count_cpu_times(ToSimulator::decode_as<process_note::CpuTimes>(last));
}

std::optional<std::string_view> SupervisorProcess::follow_snapshots(std::uint64_t key) {
  std::optional<std::string_view> answer;
  bool has_arrived = false;
  std::erase_if(readers_, [&](Snapshots::Reader& reader) {
    const std::optional<std::string_view> recorded = reader.take(key);
    if (!recorded) return true;
    answer = recorded;
    if (!reader.rest.empty()) return false;
    passed_.push_back({reader.snapshot, past_.size() + 1});
    return has_arrived = true;
  });
  for (const Snapshots::Id next :
       has_arrived ? snapshots_->after(key) : std::vector<Snapshots::Id>())
    readers_.push_back(snapshots_->read(next));
  return answer;
}

void SupervisorProcess::record(Exchange exchange) {
  key_ = exchange.key;
  past_bytes_ += exchange.request.size() + exchange.answer.size() + sizeof exchange;
  if (connection_.get() >= 0 && ahead_.empty() && (!keeps_past_ || past_bytes_ > kPastBytesMax)) {
    keeps_past_ = false;
    past_ = {};
    return;
  }
  past_.push_back(std::move(exchange));
}

std::string SupervisorProcess::ask(std::string_view frame) {
  if (!failure_) {
    const Clock::time_point began = Clock::now();
    supervisor::send_frame(connection_.get(), frame);
    std::string answer = supervisor::receive_frame(connection_.get());
    worked_ += Clock::now() - began;
    core_.follow(id_);
    if (!answer.empty()) return answer;
    failure_ = supervisor::killed_from_outside(SIGKILL);
  }
  return supervisor::encode_frame({ToSimulator::encode(*failure_)});
}

std::string SupervisorProcess::ask_ahead(std::vector<Note> notes, const process_note::RunOn& span) {
  notes.insert(notes.begin(), ToSupervisor::encode(span));
  std::string frame = ask(supervisor::encode_frame(notes));
  notes = supervisor::decode_frame(frame);
  auto rest = notes.begin();
  for (; notes.end() - rest > 1 && ToSimulator::holds<process_note::Done>(*rest); rest += 2) {
    (ahead_.empty() ? frame : ahead_.back().answer) = supervisor::encode_frame({rest[0]});
    ahead_.push_back({.request = supervisor::encode_frame({rest[1]})});
  }
  if (!ahead_.empty()) ahead_.back().answer = supervisor::encode_frame({rest, notes.end()});
  return frame;
}

// For a request that changes nothing in the run.
Note SupervisorProcess::ask_aside(const Note& request) {
  connect();
  return supervisor::decode_frame(ask(supervisor::encode_frame({request}))).back();
}

bool SupervisorProcess::begin_with(Descriptor connection, std::size_t exchanges) {
  const std::vector<Note> first =
      connection.get() < 0 ? std::vector<Note>() : supervisor::receive_notes(connection.get());
  if (first.empty()) return false;
  if (ToSimulator::holds<Stopped>(first.back())) {
    const auto stopped = ToSimulator::decode_as<Stopped>(first.back());
    if (exchanges == 0) failure_ = stopped;
    ++attempts_["in its fork, " + stopped.text];
    return exchanges == 0;
  }
  id_ = ToSimulator::decode_as<process_note::Ready>(first.back()).supervisor;
  connection_ = std::move(connection);
  worked_ = {};
  for (const Exchange& one : std::span(past_).subspan(exchanges)) {
    if (one.request.empty()) continue;
    const Note last = supervisor::decode_frame(ask(one.request)).back();
    if (last.bytes == supervisor::decode_frame(one.answer).back().bytes) continue;
    failure_ = ToSimulator::holds<Stopped>(last)
                   ? ToSimulator::decode_as<Stopped>(last)
                   : Stopped{"cannot-trace",
                             "the programs did not repeat the steps that this run shares with "
                             "another one; look for a file that has changed, or for an "
                             "instruction such as rdrand; or set PLUMBLINE_FORKS=0"};
    break;
  }
  return true;
}

void SupervisorProcess::connect() {
  if (!ahead_.empty()) {
    ahead_.clear();
    connection_ = Descriptor();
  }
  if (connection_.get() >= 0 || failure_) return;
  readers_.clear();
  const Clock::time_point began = Clock::now();
  const auto begin = [&] {
    for (const Passed& passed : std::views::reverse(passed_)) {
      if (begin_with(snapshots_->fork(passed.snapshot), passed.exchanges)) return true;
      snapshots_->end(passed.snapshot);
    }
    if (begin_with(snapshots_->start_run(), 0)) return true;
    snapshots_ = &Snapshots::shared(/*anew=*/true);
    passed_.clear();
    return begin_with(snapshots_->start_run(), 0);
  };
  if (!begin()) failure_ = Stopped{"cannot-start", "cannot start the supervisor; use fewer --jobs"};
  park_cost_ += Clock::now() - began - worked_;
}

bool SupervisorProcess::is_worth_parking(bool has_parted) const {
  if (!keeps_past_ || !parks_by_itself_) return false;
  if (fork_every_) return key_ % *fork_every_ == 0;
  const bool is_shared = has_parted || (key_ % kMeetEvery == 0 && snapshots_->meet(key_));
  return is_shared && worked_ > std::max<Time>(kWorkMin, kWorkPerCost * park_cost_);
}

std::vector<Note> SupervisorProcess::exchange(const std::vector<Note>& notes,
                                              const std::optional<process_note::RunOn>& span) {
  const sim::OutsideScope outside;
  Exchange next{.request = supervisor::encode_frame(notes)};
  if (keeps_past_ || !readers_.empty()) next.key = hash_bytes(next.request, key_);
  if (const std::optional<std::string_view> recorded = follow_snapshots(next.key)) {
    next.answer = *recorded;
  } else if (!ahead_.empty() && ahead_.front().request == next.request) {
    next.answer = std::move(ahead_.front().answer);
    ahead_.pop_front();
  } else {
    const bool has_parted = connection_.get() < 0;
    connect();
    if (is_worth_parking(has_parted)) park();
    connect();
    next.answer = span && keeps_past_ && !fork_every_ ? ask_ahead(notes, *span) : ask(next.request);
  }
  std::vector<Note> answer = supervisor::decode_frame(next.answer);
  PLUMB_ASSERT(ends_answer(answer.back()), "the supervisor's answer is incomplete");
  if (ToSimulator::holds<Stopped>(answer.back())) stop_parking();
  record(std::move(next));
  return answer;
}

std::string SupervisorProcess::root_of(std::int64_t node) {
  const sim::OutsideScope outside;
  const Note answer = ask_aside(ToSupervisor::encode(process_note::AskRoot{node}));
  return ToSimulator::holds<process_note::Root>(answer)
             ? ToSimulator::decode_as<process_note::Root>(answer).path
             : "/dev/null";
}

std::string SupervisorProcess::recall(std::string_view subject,
                                      const std::function<std::string()>& read) {
  const sim::OutsideScope outside;
  const std::uint64_t key = hash_bytes(subject, key_);
  const std::optional<std::string_view> recorded = follow_snapshots(key);
  if (!recorded) connect();
  const std::string answer = recorded ? std::string(*recorded) : read();
  record({key, "", answer});
  return answer;
}

std::optional<Snapshots::Id> SupervisorProcess::publish(const supervisor::KeeperAddress& keeper,
                                                        bool is_world) {
  const std::size_t known = passed_.empty() ? 0 : passed_.back().exchanges;
  return snapshots_->add(known == 0 ? 0 : past_[known - 1].key, std::span(past_).subspan(known),
                         keeper, is_world);
}

void SupervisorProcess::park() {
  const sim::OutsideScope outside;
  const bool is_at_snapshot = !passed_.empty() && passed_.back().exchanges == past_.size();
  const bool may_reach_one = connection_.get() < 0 && !readers_.empty();
  if (is_at_snapshot || may_reach_one || !keeps_past_ || past_.empty() || !snapshots_->has_room())
    return;
  const Clock::time_point began = Clock::now();
  const Note answer = ask_aside(ToSupervisor::encode(process_note::Park{/*is_of_command=*/false}));
  park_cost_ = Clock::now() - began;
  worked_ = {};
  if (ToSimulator::holds<process_note::Refusal>(answer)) {
    ++attempts_[ToSimulator::decode_as<process_note::Refusal>(answer).obstacle];
    return;
  }
  // From here on, the run needs a new supervisor, whatever has become of this one.
  connection_ = Descriptor();
  failure_.reset();
  core_.leave();
  const auto parked = ToSimulator::holds<process_note::Parked>(answer)
                          ? ToSimulator::decode_as<process_note::Parked>(answer)
                          : process_note::Parked{.obstacle = "the supervisor has ended"};
  ++attempts_[parked.obstacle];
  count_cpu_times(parked.times);
  if (parked.keeper.process == 0) return;
  if (const std::optional<Snapshots::Id> added = publish(parked.keeper, /*is_world=*/true))
    passed_.push_back({*added, past_.size()});
}

supervisor::KeeperAddress SupervisorProcess::park_command(bool is_fit) {
  const sim::OutsideScope outside;
  if (!passed_.empty()) return snapshots_->keeper_of(passed_.back().snapshot);
  supervisor::KeeperAddress keeper;
  if (is_fit) {
    const Note answer = ask_aside(ToSupervisor::encode(process_note::Park{/*is_of_command=*/true}));
    if (ToSimulator::holds<process_note::Parked>(answer)) {
      const auto parked = ToSimulator::decode_as<process_note::Parked>(answer);
      count_cpu_times(parked.times);
      keeper = parked.keeper;
      connection_ = Descriptor();
    }
  }
  if (keeps_past_) publish(keeper, /*is_world=*/false);
  return keeper;
}

}  // namespace plumbline::hosts
