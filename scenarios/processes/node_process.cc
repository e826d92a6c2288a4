#include "scenarios/processes/node_process.h"

#include <signal.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <map>

#include "nodes/trace/trace.h"
#include "nodes/world/address.h"
#include "real/asio/asio_world.h"
#include "real/asio/data_directory.h"
#include "real/asio/loop.h"
#include "scenarios/processes/leader_file.h"
#include "scenarios/processes/text_log.h"
#include "scenarios/spec/scenario_file.h"

namespace plumbline::harness {
namespace {

constexpr int kStopped = 0;
constexpr int kHalted = 1;
constexpr int kUsage = 2;
constexpr std::size_t kArguments = 7;
constexpr Duration kPublishTermEvery = milliseconds(5);

// "1=127.0.0.1:7001,2=127.0.0.1:7002"
std::string text_of(const std::map<NodeId, Address>& book) {
  std::string text;
  for (const auto& [node, address] : book) {
    text += (text.empty() ? "" : ",") + std::to_string(node.value) + "=" + text_of(address);
  }
  return text;
}

Result<std::map<NodeId, Address>> parse_book(const std::string& text) {
  std::map<NodeId, Address> book;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const std::size_t equals = text.find('=', at);
    if (equals >= end) return Error{Errc::kInvalid, "no address in " + text.substr(at, end - at)};
    const auto address = parse_address(text.substr(equals + 1, end - equals - 1));
    if (!address) return address.error();
    book[NodeId(static_cast<std::uint32_t>(std::strtoul(text.c_str() + at, nullptr, 10)))] =
        *address;
    at = end + 1;
  }
  return book;
}

[[noreturn]] void leave(int code, const std::string& line) {
  std::fprintf(stderr, "%s\n", line.c_str());
  std::fflush(nullptr);
  ::_exit(code);
}

// What the arguments say.
struct NodeProcess {
  scenarios::Scenario scenario;
  NodeId self;
  std::string data;
  std::uint64_t cluster = 0;
  Address peers;
  std::map<NodeId, Address> book;
  std::vector<scenarios::Server> servers;
};

Result<NodeProcess> understand(const scenarios::Systems& systems,
                               const std::vector<std::string>& arguments) {
  if (arguments.size() != kArguments) {
    return Error{Errc::kInvalid, "a node is started by the command \"real\" only"};
  }
  auto scenario = scenarios::load_scenario(arguments[0]);
  if (!scenario) return scenario.error();
  if (const Status known = systems.complete(*scenario, arguments[0]); !known) return known.error();
  const auto peers = parse_address(arguments[4]);
  const auto book = parse_book(arguments[5]);
  const auto servers = parse_book(arguments[6]);
  if (!peers) return peers.error();
  if (!book) return book.error();
  if (!servers) return servers.error();
  NodeProcess process{
      .scenario = *scenario,
      .self = NodeId(static_cast<std::uint32_t>(std::strtoul(arguments[1].c_str(), nullptr, 10))),
      .data = arguments[2],
      .cluster = std::strtoull(arguments[3].c_str(), nullptr, 10),
      .peers = *peers,
      .book = *book,
      .servers = {}};
  for (const auto& [node, address] : *servers) process.servers.push_back({node, address});
  return process;
}

std::unique_ptr<Node> make_node(const scenarios::System& system, const NodeProcess& process,
                                World& world) {
  std::unique_ptr<Node> node = system.make_node({world, process.scenario, process.servers});
  if (!system.leader_term) return node;
  world.tasks.spawn("publish term", [&, running = node.get()](Yield& yield) {
    std::optional<std::uint64_t> published = read_leader_term(process.data);
    for (;; world.tasks.sleep_until(yield, world.clock.now() + kPublishTermEvery)) {
      const std::optional<std::uint64_t> term = system.leader_term(*running);
      if (term != published && write_leader_term(process.data, term)) published = term;
    }
  });
  return node;
}

}  // namespace

std::string this_program() {
  std::error_code failed;
  return std::filesystem::read_symlink("/proc/self/exe", failed).string();
}

std::vector<std::string> node_arguments(const scenarios::ProcessContext& context,
                                        const std::string& scenario) {
  std::map<NodeId, Address> servers;
  for (const scenarios::Server& server : context.servers) servers[server.node] = server.address;
  return {kNodeCommand,
          scenario,
          std::to_string(context.node.value),
          context.data,
          std::to_string(context.cluster),
          text_of(context.peers),
          text_of(context.book),
          text_of(servers)};
}

int run_node(const scenarios::Systems& systems, const std::vector<std::string>& arguments) {
  const Result<NodeProcess> process = understand(systems, arguments);
  if (!process) leave(kUsage, process.error().message());
  const NodeId self = process->self;
  const auto directory = real::DataDirectory::open(
      process->data, {.node = self, .replica = ReplicaId(self.value), .cluster = process->cluster});
  if (!directory) leave(kUsage, directory.error().message());
  real::EventLoop loop;
  loop.on_signals({SIGTERM, SIGINT}, [&loop](int) { loop.stop(); });
  real::AsioWorldOptions options;
  options.self = self;
  options.incarnation = (*directory)->incarnation();
  options.cluster = process->cluster;
  options.directory = (*directory)->store();
  options.listen = process->peers;
  options.book = process->book;
  options.on_halt = [](const std::string& reason) { leave(kHalted, "the node halts: " + reason); };
  TextLog log;
  const auto world = real::AsioWorld::open(loop, std::move(options), log);
  if (!world) leave(kUsage, world.error().message());
  ::signal(SIGPIPE, SIG_IGN);
  (*world)->start(
      [&](World& ports) { return make_node(systems.of(process->scenario), *process, ports); });
  std::printf("ready: node %u\n", self.value);
  std::fflush(stdout);
  loop.run();
  (*world)->stop();
  return kStopped;
}

}  // namespace plumbline::harness
