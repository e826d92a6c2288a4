#include "sim/linux/hosts/commands.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/world/log.h"
#include "sim/linux/hosts/parked_runtimes.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/machine/environment.h"
#include "sim/linux/protocol/masked_stacks.h"
#include "sim/linux/protocol/sdk_paths.h"

namespace plumbline::hosts {
namespace {

// Of one name on one host. Each keeps its memory until the campaign ends.
constexpr std::uint64_t kParkedStartsMax = 8;

std::vector<std::string> environment_of(const Options& options, const Launch& launch) {
  if (!launch.inherits_environment) return launch.environment;
  const bool is_complete = std::ranges::any_of(
      options.environment, [](const std::string& one) { return one.starts_with("PATH="); });
  return inputs::overridden(
      is_complete ? options.environment
                  : inputs::overridden(supervisor::program_environment(), options.environment),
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
    if (launch_->role == supervisor::Role::kServer)
      owner.link_.serving.insert(owner.link_.world.self);
  }
  ~Command() override {
    send_note(process_note::Drop{id_});
    stop_serving();
    if (owner_ != nullptr) owner_->commands_.erase(id_);
  }

  void signal(int number) override { send_note(process_note::Signal{id_, number}); }
  std::optional<int> status() const override { return status_; }
  void send(std::string_view bytes) override {
    unread_ += std::ssize(bytes);
    send_note(process_note::Input{id_, std::string(bytes)});
  }
  bool has_read_all() const override { return unread_ == 0; }
  void close_input() override { send_note(process_note::CloseInput{id_}); }

  // `number` counts the earlier launches of its name.
  void start(std::uint64_t salt, std::uint64_t number) {
    const Options& options = owner_->link_.options;
    process_note::Launch note{
        .command = id_,
        .salt = salt,
        .words = launch_->command,
        .environment =
            inputs::overridden(environment_of(options, *launch_), supervisor::sdk_variables()),
        .folder = launch_->folder.empty() ? options.folder : launch_->folder,
        .logs_stdout = !launch_->on_output,
        .user = launch_->user,
        .role = launch_->role,
        .is_under_test = options.runs_to_an_end || launch_->role == supervisor::Role::kServer};
    if (launch_->is_from_parked_runtime && number < kParkedStartsMax) {
      const Link& link = owner_->link_;
      const std::int64_t wall_at_start = link.world.clock.wall().ns - link.simulation.now().ns;
      process_note::Launch start = note;
      start.salt = combine(hash_name(launch_->name), number) % INT32_MAX;
      note.parked = find_parked_runtime(link.open, wall_at_start, std::move(start));
    }
    send_note(note);
    if (!launch_->on_output && !launch_->keeps_input_open) close_input();
  }

  // A callback may destroy this object, so its caller shares the Launch.
  std::shared_ptr<Launch> launch() const { return launch_; }
  void count_read(std::int64_t size) { unread_ -= size; }
  void end(int status) {
    stop_serving();
    status_ = status;
    add_to_hash(inputs::masked(std::exchange(unhashed_, {})));
  }
  void hash_output(std::string_view bytes) {
    if (inputs::secrets_in_use().empty()) return add_to_hash(bytes);
    add_to_hash(inputs::masked(inputs::take_whole_lines(unhashed_, bytes)));
  }

  void lose_host() {
    stop_serving();
    owner_ = nullptr;
    status_ = status_.value_or(SIGKILL);
  }

 private:
  void stop_serving() const {
    if (owner_ != nullptr && !status_ && launch_->role == supervisor::Role::kServer)
      owner_->link_.serving.erase(owner_->link_.world.self);
  }

  void add_to_hash(std::string_view bytes) const {
    std::uint64_t& hash = owner_->output_hashes_[launch_->name];
    if (!bytes.empty()) hash = hash_bytes(bytes, hash);
  }

  template <class ProcessNote>
  void send_note(const ProcessNote& note) const {
    if (owner_ != nullptr) owner_->link_.send(process_note::ToSupervisor::encode(note));
  }

  Commands* owner_;
  std::uint64_t id_;
  std::shared_ptr<Launch> launch_;
  std::optional<int> status_;
  std::int64_t unread_ = 0;
  std::string unhashed_;
};

Commands::~Commands() {
  for (const auto& [id, command] : commands_) command->lose_host();
}

std::unique_ptr<Process> Commands::launch(Launch launch) {
  PLUMB_ASSERT(!launch.command.empty());
  output_hashes_.try_emplace(launch.name);
  const std::uint64_t number = launches_[launch.name]++;
  const Key key = Key("host.launch").with(hash_name(launch.name)).with(number);
  auto command = std::make_unique<Command>(*this, std::move(launch));
  command->start(link_.world.random.below(key, INT32_MAX), number);
  return command;
}

Commands::Command* Commands::find(std::uint64_t id) const {
  const auto found = commands_.find(id);
  return found == commands_.end() ? nullptr : found->second;
}

void Commands::take(const process_note::Output& output) {
  Command* const command = find(output.command);
  if (command == nullptr) return;
  command->hash_output(output.bytes);
  command->launch()->on_output(output.bytes);
}

void Commands::take(const process_note::Log& log) {
  Command* const command = find(log.command);
  if (command == nullptr) return;
  command->hash_output(log.bytes);
  if (const auto launch = command->launch(); launch->on_log) return launch->on_log(log.bytes);
  log_text(link_.world, inputs::masked(log.bytes));
}

void Commands::take(const process_note::Remark& remark) {
  Command* const command = find(remark.command);
  if (command == nullptr) return;
  const std::string text = inputs::masked_quotes(remark.text);
  const std::string line = std::string(supervisor::kNotePrefix) + text + "\n";
  const auto launch = command->launch();
  if (!launch->on_remark) return take(process_note::Log{remark.command, line});
  command->hash_output(line);
  log_text(link_.world, line);
  launch->on_remark(text);
}

void Commands::take(const process_note::InputRead& read) {
  if (Command* const command = find(read.command)) command->count_read(read.size);
}

void Commands::take(const process_note::ChildCrashed& crashed) {
  const Command* const command = find(crashed.command);
  if (command == nullptr) return;
  const auto launch = command->launch();
  if (launch->on_crash_of_child)
    launch->on_crash_of_child(crashed.status, supervisor::masked_stacks(crashed.crash));
}

void Commands::take(const process_note::Ended& ended) {
  Command* const command = find(ended.command);
  if (command == nullptr) return;
  command->end(ended.status);
  const auto launch = command->launch();
  if (launch->on_crash && !ended.crash.empty())
    launch->on_crash(supervisor::masked_stacks(ended.crash).front());
  if (launch->on_out_of_memory && ended.bytes_at_kill != 0)
    launch->on_out_of_memory(ended.bytes_at_kill);
  if (launch->on_end) launch->on_end();
}

}  // namespace plumbline::hosts
