// on_images PLAN
// Carries out a plan on servers with layouts, and prints the results. Both are JSON:
//   {"seed": 1, "hosts": [{"image": REFERENCE, "is_read_only": false, "mounts": [
//       [KIND, SOURCE, TARGET, IS_READ_ONLY, {"image": REFERENCE or "", "options": ""}]]}],
//    "steps": [{"host": 1, "run": WORDS, "user": "", "folder": "", "env": [], "waits": true},
//              {"host": 1, "end": "kill" or "power"}, {"host": 1, "read": PATH}]}

#include <sys/wait.h>

#include <fstream>
#include <iostream>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/json/json.h"
#include "sim/linux/hosts/hosts.h"
#include "sim/linux/hosts/trial_boot.h"
#include "sim/linux/images/image.h"
#include "sim/linux/protocol/socket_notes.h"
#include "sim/linux/supervisor/supervisor.h"

namespace plumbline {
namespace {

using nlohmann::json;

supervisor::HostLayout layout_of(const json& host, std::uint32_t node) {
  supervisor::HostLayout layout{{"n" + std::to_string(node)}, supervisor::kSubnet + node};
  if (host.contains("image")) layout.image = images::open_image(host["image"], ".")->folder;
  for (const json& one : host.value("mounts", json::array())) {
    using enum supervisor::HostMount::Kind;
    const auto kind = one[0] == "own"      ? kOwn
                      : one[0] == "shared" ? kShared
                      : one[0] == "memory" ? kMemory
                                           : kOfMachine;
    const json more = one.size() > 4 ? one[4] : json::object();
    std::string image = more.value("image", host.value("image", ""));
    if (!image.empty()) image = images::open_image(image, ".")->folder;
    layout.mounts.push_back(
        {kind, one[1], one[2], one.size() > 3 && one[3] == true, image, more.value("options", "")});
  }
  if (host.value("is_read_only", false)) layout.container = {.is_read_only = true};
  return layout;
}

hosts::Launch launch_of(const json& step, std::string& text) {
  return {.command = step["run"],
          .environment = step.value("env", std::vector<std::string>{"PATH=/usr/bin:/bin"}),
          .on_log = [&text](std::string_view bytes) { text += bytes; },
          .on_remark = [](const std::string&) {},  // BusyBox tries sendfile
          .folder = step.value("folder", ""),
          .user = step.value("user", ""),
          .inherits_environment = false};
}

json carry_out(const json& plan) {
  sim::Simulation simulation({.seed = plan.value("seed", 1U)});
  json results;
  hosts::Options options{.servers = std::ssize(plan["hosts"])};
  options.on_stop = [&](NodeId, const std::string&, const std::string& text) {
    results["stopped"] = text;
    simulation.abort_run(text);
  };
  for (std::uint32_t node = 1; const json& host : plan["hosts"])
    options.layouts.push_back(layout_of(host, node++));
  const auto all = hosts::Hosts::open(simulation, options).value();
  for (NodeId node(1); node.value <= options.servers; ++node.value)
    simulation.add_node(node, "n" + std::to_string(node.value),
                        [&](World& world) { return all->boot(world); });
  std::list<std::string> texts;
  std::vector<std::unique_ptr<hosts::Process>> processes;
  for (const json& step : plan["steps"]) {
    const NodeId node(step.value("host", 1));
    std::string& text = texts.emplace_back();
    if (step.contains("end")) {
      if (step["end"] == "power") {
        simulation.power_loss(node);
      } else {
        simulation.kill(node);
      }
    } else if (step.contains("read")) {
      std::getline(std::ifstream(all->root_of(node) + step["read"].get<std::string>()), text, '\0');
    } else if (!results.contains("stopped")) {
      simulation.start(node);
      auto& host = *static_cast<hosts::Host*>(simulation.node(node));
      const hosts::Process& process = *processes.emplace_back(host.launch(launch_of(step, text)));
      if (!step.value("waits", true)) continue;
      simulation.run_until([&] { return process.status().has_value(); },
                           simulation.now() + seconds(200));
      const int status = process.status().value_or(-1);
      if (status != 0) text += "status " + std::to_string(WEXITSTATUS(status)) + "\n";
    }
  }
  results["texts"] = texts;
  results["hash"] = simulation.trace().hash();
  results["inputs"] = all->inputs();
  return results;
}

}  // namespace
}  // namespace plumbline

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  if (argv[1] == plumbline::supervisor::kSuperviseHostsCommand)
    return plumbline::supervisor::supervise_hosts();
  if (const auto& need = plumbline::hosts::probe_hosts(); !need.is_met) {
    std::cerr << "this machine cannot boot a host: " << need.remedy << "\n";
    return 1;
  }
  std::cout << plumbline::dump_json_lossy(
      plumbline::carry_out(plumbline::parse_json_or_throw(argv[1])));
}
