#include "scenarios/subjects/script/real_commands.h"

#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <list>

#include "nodes/base/assert.h"
#include "scenarios/processes/launch/log_tail.h"
#include "scenarios/processes/launch/process_tree.h"
#include "scenarios/subjects/script/client_pipes.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::harness {
namespace {

constexpr ProcessEnd kNotStarted{.code = 126};

bool has_result(const auto& future) {
  return future.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

// The thread of one command. Making and ending namespaces takes long on a busy machine, and a
// process dies with the thread that has started it.
void keep_process(const ChildOptions& options, std::shared_ptr<const void> descriptors,
                  std::promise<ProcessTree*> started, std::future<void> released) {
  const auto tree = ProcessTree::start(options);
  descriptors.reset();
  if (!tree) std::ofstream(options.output, std::ios::app) << tree.error().detail << '\n';
  started.set_value(tree ? tree->get() : nullptr);
  released.wait();
  // On a host, what the command has left in the background ends with the host.
  if (tree && !(*tree)->namespaces && !options.is_on_host) (*tree)->signal(SIGKILL);
}

class RealCommand final : public Command {
 public:
  RealCommand(std::unique_ptr<ClientPipes> pipes, std::future<ProcessTree*> tree,
              std::promise<void> release)
      : pipes_(std::move(pipes)), tree_(std::move(tree)), release_(std::move(release)) {}
  ~RealCommand() override { release_.set_value(); }

  void signal(int number) override {
    if (tree_.get() != nullptr) tree_.get()->signal(number);
  }
  std::optional<ProcessEnd> ended() override {
    if (!has_result(tree_)) return std::nullopt;
    return tree_.get() == nullptr ? kNotStarted : tree_.get()->root->ended();
  }

  void send(const std::string& line) override {
    if (pipes_) pipes_->send(line);
  }
  bool has_read_all() const override { return pipes_ && pipes_->has_read_all(); }
  void close_input() override {
    if (pipes_) pipes_->close_input();
  }
  std::optional<std::string> receive(Yield& yield, Tasks& tasks, Instant deadline) override {
    return pipes_ ? pipes_->receive(yield, tasks, deadline) : std::nullopt;
  }
  std::string unfinished() const override { return pipes_ ? pipes_->unfinished() : ""; }

 private:
  const std::unique_ptr<ClientPipes> pipes_;
  const std::shared_future<ProcessTree*> tree_;  // null if it could not be started
  std::promise<void> release_;
};

class RealCommands final : public Commands {
 public:
  RealCommands(real::EventLoop* loop, PlaceOnHost place, VariablesForLog variables)
      : loop_(loop), place_(std::move(place)), variables_(std::move(variables)) {}

  std::unique_ptr<Command> start(std::optional<NodeId> host, ChildOptions options,
                                 Lines lines) override {
    PLUMB_ASSERT((!host || place_) && (lines == Lines::kLogged || loop_ != nullptr));
    if (host) place_(*host, options);
    if (variables_)
      options.environment = inputs::overridden(options.environment, variables_(options.output));
    keepers_.remove_if([](const auto& keeper) { return has_result(keeper); });
    Result<std::unique_ptr<ClientPipes>> pipes = std::unique_ptr<ClientPipes>();
    if (lines == Lines::kExchanged) pipes = ClientPipes::open(*loop_, options);
    std::promise<ProcessTree*> started;
    std::future<ProcessTree*> tree = started.get_future();
    std::promise<void> release;
    if (!pipes) {
      std::ofstream(options.output, std::ios::app) << pipes.error().detail << '\n';
      started.set_value(nullptr);
      return std::make_unique<RealCommand>(nullptr, std::move(tree), std::move(release));
    }
    keepers_.push_back(std::async(std::launch::async, keep_process, std::move(options),
                                  *pipes ? (*pipes)->ends_of_process() : nullptr,
                                  std::move(started), release.get_future()));
    return std::make_unique<RealCommand>(std::move(*pipes), std::move(tree), std::move(release));
  }

  std::string last_output(const std::string& log) const override {
    return harness::last_output(log);
  }
  void clear_output(const std::string& log) override {
    std::error_code missing;
    std::filesystem::resize_file(log, 0, missing);
  }

 private:
  real::EventLoop* const loop_;
  const PlaceOnHost place_;
  const VariablesForLog variables_;
  std::list<std::future<void>> keepers_;
};

}  // namespace

std::shared_ptr<Commands> real_commands(real::EventLoop* loop, PlaceOnHost place,
                                        VariablesForLog variables) {
  return std::make_shared<RealCommands>(loop, std::move(place), std::move(variables));
}

}  // namespace plumbline::harness
