#include "real/harness/server/server_system.h"

#include <algorithm>
#include <map>

#include "real/harness/server/server_workloads.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::harness {
namespace {

constexpr Duration kAskServerEvery = milliseconds(500);
constexpr Duration kServerAnswersWithin = seconds(5);

// A setup that a fault has interrupted is repeated. What it has made survives a loss of power.
constexpr const char* kSetUpAndStart = R"(
if [ ! -d $DATA ] || [ ! -e $DATA.complete ]; then
  rm -rf $DATA.complete $DATA; mkdir $DATA; cd $DATA
  (setup)
  touch $DATA.complete; sync -f $DATA
fi
cd $DATA; start)";

class ScriptObserver final : public scenarios::Observer {
 public:
  ScriptObserver(World& world, ServerFile file, const std::vector<scenarios::Server>& servers)
      : world_(world), file_(std::move(file)), servers_(servers) {
    for (const scenarios::Server& server : servers) {
      seen_[server.node] = {};
      world.tasks.spawn("observe", [this, server](Yield& yield) { observe(yield, server.node); });
    }
  }

  bool has_recovered() const override {
    return std::ranges::all_of(seen_, [](const auto& one) { return one.second.is_ready; });
  }

  // A former leader may not know yet that it was replaced.
  std::optional<NodeId> leader() const override {
    const auto latest =
        std::ranges::max_element(seen_, {}, [](const auto& one) { return one.second.leads_since; });
    return latest->second.leads_since ? std::optional(latest->first) : std::nullopt;
  }

  std::string describe() const override {
    std::string text;
    for (const auto& [node, seen] : seen_)
      text += scenarios::name_of(node) + (seen.is_ready ? " is ready\n" : " is not ready\n");
    return text;
  }

 private:
  struct Seen {
    bool is_ready = false;
    std::optional<Instant> leads_since;
  };

  void observe(Yield& yield, NodeId node) {
    for (Seen& seen = seen_[node];; pause(yield, kAskServerEvery)) {
      seen.is_ready = succeeds(yield, node, "ready");
      if (seen.is_ready && file_.knows_leader() && succeeds(yield, node, "leader")) {
        seen.leads_since = seen.leads_since.value_or(world_.clock.now());
      } else {
        seen.leads_since.reset();
      }
    }
  }

  bool succeeds(Yield& yield, NodeId node, const char* function) {
    const auto process = ProcessTree::start({.program = ServerFile::kShell,
                                             .arguments = file_.arguments(servers_, node, function),
                                             .output = "/dev/null"});
    const Instant limit = world_.clock.now() + kServerAnswersWithin;
    for (; process && world_.clock.now() < limit; pause(yield, milliseconds(10))) {
      if (const std::optional<ProcessEnd> end = (*process)->root->ended()) return end->code == 0;
    }
    return false;
  }

  void pause(Yield& yield, Duration time) {
    world_.tasks.sleep_until(yield, world_.clock.now() + time);
  }

  World& world_;
  const ServerFile file_;
  const std::vector<scenarios::Server> servers_;
  std::map<NodeId, Seen> seen_;
};

}  // namespace

scenarios::System server_system(const ServerFile& file, const std::string& folder) {
  scenarios::System system{
      .name = "server", .make_node = {}, .workloads = server_workloads(file, folder)};
  system.program = {.name = ServerFile::kShell,
                    .arguments =
                        [file](const scenarios::ProcessContext& process) {
                          return file.arguments(process.servers, process.node,
                                                "export DATA=" + process.data + kSetUpAndStart);
                        },
                    .make_observer =
                        [file](World& world, const std::vector<scenarios::Server>& servers) {
                          return std::make_unique<ScriptObserver>(world, file, servers);
                        }};
  return system;
}

}  // namespace plumbline::harness
