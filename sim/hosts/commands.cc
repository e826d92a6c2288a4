#include "sim/hosts/commands.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/world/log.h"
#include "real/inputs/variables.h"
#include "sim/supervisor/environment.h"

namespace plumbline::hosts {

using programs::supervisor::join_list;
using programs::supervisor::ProcessVerb;

namespace {

std::vector<std::string> environment_of(const Options& options, const Launch& launch) {
  const bool is_complete = std::ranges::any_of(
      options.environment, [](const std::string& one) { return one.starts_with("PATH="); });
  return real::overridden(
      is_complete ? options.environment
                  : real::overridden(programs::program_environment(), options.environment),
      launch.environment);
}

}  // namespace

class Commands::Command : public Process {
 public:
  Command(Commands& owner, Launch launch)
      : owner_(&owner),
        id_(++owner.last_id_),
        launch_(std::make_shared<Launch>(std::move(launch))) {
    owner.commands_[id_] = this;
  }
  ~Command() override {
    tell(ProcessVerb::kDrop);
    if (owner_ != nullptr) owner_->commands_.erase(id_);
  }

  void signal(int number) override { tell(ProcessVerb::kSignal, {.a = number}); }
  std::optional<int> status() const override { return status_; }
  void send(std::string_view bytes) override {
    unread_ += std::ssize(bytes);
    tell(ProcessVerb::kInput, {.bytes = std::string(bytes)});
  }
  bool has_read_all() const override { return unread_ == 0; }
  void close_input() override { tell(ProcessVerb::kCloseInput); }

  void start(std::int64_t salt) {
    const Options& options = owner_->link_.options;
    tell(ProcessVerb::kEnvironment,
         {.text = options.folder, .bytes = join_list(environment_of(options, *launch_))});
    tell(ProcessVerb::kLaunch,
         {.a = salt, .b = !launch_->on_output, .bytes = join_list(launch_->command)});
    if (!launch_->on_output) close_input();
  }

  void take(const Note& note) {
    const std::shared_ptr<Launch> launch = launch_;  // a callback may destroy this object
    if (!note.bytes.empty()) {
      std::uint64_t& hash = owner_->output_hashes_[launch->name];
      hash = hash_bytes(note.bytes, hash);
    }
    switch (ProcessVerb{note.verb}) {
      case ProcessVerb::kOutput: return launch->on_output(note.bytes);
      case ProcessVerb::kLog:
        return launch->on_log ? launch->on_log(note.bytes)
                              : log_text(owner_->link_.world, note.bytes);
      case ProcessVerb::kInputRead: unread_ -= note.a; return;
      default:
        PLUMB_ASSERT(has_verb(note, ProcessVerb::kEnded));
        status_ = static_cast<int>(note.a);
        if (launch->on_end) launch->on_end();
    }
  }

  void lose_host() {
    owner_ = nullptr;
    status_ = status_.value_or(SIGKILL);
  }

 private:
  void tell(ProcessVerb verb, Note members = {}) const {
    members.id = id_;
    if (owner_ != nullptr) owner_->link_.send(process_note(verb, std::move(members)));
  }

  Commands* owner_;
  std::uint64_t id_;
  std::shared_ptr<Launch> launch_;
  std::optional<int> status_;
  std::int64_t unread_ = 0;
};

Commands::~Commands() {
  for (const auto& [id, command] : commands_) command->lose_host();
}

std::unique_ptr<Process> Commands::launch(Launch launch) {
  PLUMB_ASSERT(!launch.command.empty());
  output_hashes_.try_emplace(launch.name);
  const Key key = Key("host.launch").with(hash_name(launch.name)).with(launches_[launch.name]++);
  auto command = std::make_unique<Command>(*this, std::move(launch));
  command->start(static_cast<std::int64_t>(link_.world.random.below(key, INT32_MAX)));
  return command;
}

void Commands::take(const Note& note) {
  if (const auto found = commands_.find(note.id); found != commands_.end())
    found->second->take(note);
}

}  // namespace plumbline::hosts
