#include "tests/bench/store_servers.h"

#include <signal.h>
#include <time.h>

#include "tests/bench/load.h"
#include "tests/bench/measure.h"

namespace plumbline::bench {
namespace {

std::string variable_or(const char* name, const char* otherwise) {
  const char* const chosen = std::getenv(name);
  return chosen != nullptr && *chosen != '\0' ? chosen : otherwise;
}

std::string name_of(std::size_t node) { return "n" + std::to_string(node + 1); }

void add_mutual_tls(std::vector<std::string>& flags) {
  const std::string& file = shared_certificate();
  for (const std::string port : {"--", "--peer-"}) {
    flags.insert(flags.end(), {port + "cert-file", file, port + "key-file", file + ".key",
                               port + "trusted-ca-file", file, port + "client-cert-auth"});
  }
}

}  // namespace

std::string program_of(Product product) {
  switch (product) {
    case Product::kEtcd: return variable_or("ETCD", "/usr/bin/etcd");
    case Product::kRedis:
    case Product::kRedisCluster: return "/usr/bin/redis-server";
    case Product::kFormerPlumbd: return variable_or("FORMER_PLUMBD", "");
    case Product::kFloor: return FLOOR_SERVER;
    default: return variable_or("PLUMBD", PLUMBD);
  }
}

StoreServers::StoreServers(Product product, const std::string& directory, std::uint32_t nodes,
                           bool tls)
    : product_(product), tls_(tls) {
  for (std::size_t i = 0; i < nodes; ++i) {
    nodes_.push_back(std::make_unique<Node>());
    nodes_.back()->directory = directory + "/" + name_of(i);
  }
}

std::vector<std::string> StoreServers::flags_of_etcd(std::size_t node) const {
  const auto url_of = [this](const real::ReservedPort& port) {
    return (tls_ ? "https://" : "http://") + text_of(port.address());
  };
  std::string cluster;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    cluster += (i == 0 ? "" : ",") + name_of(i) + "=" + url_of(nodes_[i]->peers);
  }
  const Node& self = *nodes_[node];
  return {"--name",
          name_of(node),
          "--data-dir",
          self.directory,
          "--listen-peer-urls",
          url_of(self.peers),
          "--initial-advertise-peer-urls",
          url_of(self.peers),
          "--listen-client-urls",
          url_of(self.clients),
          "--advertise-client-urls",
          url_of(self.clients),
          "--initial-cluster",
          cluster};
}

std::vector<std::string> StoreServers::flags_of_plumbd(std::size_t node) const {
  const Node& self = *nodes_[node];
  std::vector<std::string> flags = {product_ == Product::kRing ? "ring" : "replica",
                                    "--node",
                                    std::to_string(node + 1),
                                    "--data",
                                    self.directory,
                                    "--listen",
                                    text_of(self.clients.address())};
  if (product_ == Product::kController) flags.emplace_back("--store=controller");
  if (product_ == Product::kPlumbd || product_ == Product::kFormerPlumbd)
    flags.emplace_back("--store=mvcc");
  if (product_ == Product::kPartitions) {
    flags.front() = "partition";
    flags.push_back("--listen-control=" + text_of(self.control.address()));
  }
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    flags.push_back("--peer");
    flags.push_back(std::to_string(i + 1) + "=" + text_of(nodes_[i]->peers.address()));
  }
  return flags;
}

std::vector<std::string> StoreServers::flags_of_redis(std::size_t node) const {
  const Address address = nodes_[node]->clients.address();
  const std::string directory = std::filesystem::path(nodes_[node]->directory).parent_path();
  std::vector<std::string> flags = {
      "--bind",        address.host, "--port",       std::to_string(address.port),
      "--dir",         directory,    "--appendonly", "yes",
      "--appendfsync", "always",     "--save",       ""};
  if (product_ != Product::kRedisCluster) return flags;
  std::filesystem::create_directory(nodes_[node]->directory);
  flags.insert(flags.end(),
               {"--dir", nodes_[node]->directory, "--cluster-enabled", "yes", "--cluster-port",
                std::to_string(peers_address(node).port), "--repl-diskless-sync-delay", "0"});
  return flags;
}

harness::ChildOptions StoreServers::command_of(std::size_t node) const {
  const std::string output = nodes_[node]->directory + ".log";
  const std::string& program = program_;
  switch (product_) {
    case Product::kEtcd: return {program, flags_of_etcd(node), output};
    case Product::kRedis:
    case Product::kRedisCluster: return {program, flags_of_redis(node), output};
    case Product::kFloor: return {program, {std::to_string(addresses()[node].port)}, output};
    default: return {program, flags_of_plumbd(node), output};
  }
}

void StoreServers::start(const std::vector<std::string>& more_flags) {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (!nodes_[i]->process || nodes_[i]->process->ended()) start(i, more_flags);
  }
}

void StoreServers::start(std::size_t node, const std::vector<std::string>& more_flags) {
  harness::ChildOptions command = command_of(node);
  command.arguments.insert(command.arguments.end(), more_flags.begin(), more_flags.end());
  if (tls_) add_mutual_tls(command.arguments);
  auto process = harness::ChildProcess::start(command);
  if (!process) give_up(process.error().message());
  nodes_[node]->process = std::move(*process);
}

void StoreServers::start_empty(std::size_t node) {
  nodes_[node]->process.reset();
  std::filesystem::remove_all(nodes_[node]->directory);
  start(node);
}

void StoreServers::stop() {
  for (const auto& node : nodes_) node->process->signal(SIGTERM);
  for (const auto& node : nodes_) node->process->wait();
}

std::vector<Address> StoreServers::addresses() const {
  std::vector<Address> addresses;
  for (const auto& node : nodes_) addresses.push_back(node->clients.address());
  return addresses;
}

double StoreServers::processor_seconds() const {
  double seconds = 0;
  for (const auto& node : nodes_) {
    clockid_t clock = 0;
    timespec used{};
    if (::clock_getcpuclockid(node->process->id(), &clock) != 0 ||
        ::clock_gettime(clock, &used) != 0) {
      give_up("a server has ended; see its messages in " + node->directory + ".log");
    }
    seconds += static_cast<double>(used.tv_sec) + 1e-9 * static_cast<double>(used.tv_nsec);
  }
  return seconds;
}

double StoreServers::loop_seconds() const {
  double seconds = 0;
  for (const auto& node : nodes_) {
    double nanoseconds = 0;
    std::ifstream("/proc/" + std::to_string(node->process->id()) + "/schedstat") >> nanoseconds;
    seconds += 1e-9 * nanoseconds;
  }
  return seconds;
}

double StoreServers::connection_seconds() const {
  double seconds = 0;
  for (const auto& node : nodes_) {
    const std::string threads = "/proc/" + std::to_string(node->process->id()) + "/task";
    for (const auto& thread : std::filesystem::directory_iterator(threads)) {
      std::string name;
      double nanoseconds = 0;
      std::ifstream(thread.path() / "comm") >> name;
      std::ifstream(thread.path() / "schedstat") >> nanoseconds;
      if (name.starts_with("connections-")) seconds += 1e-9 * nanoseconds;
    }
  }
  return seconds;
}

double StoreServers::memory_mib() const {
  double sum = 0;
  for (const auto& node : nodes_) sum += bench::memory_mib(node->process->id(), "RssAnon");
  return sum;
}

double StoreServers::io_bytes(const std::string& line_name) const {
  double sum = 0;
  for (const auto& node : nodes_) {
    std::ifstream io("/proc/" + std::to_string(node->process->id()) + "/io");
    double bytes = 0;
    for (std::string name; io >> name >> bytes;) sum += name == line_name + ":" ? bytes : 0;
  }
  return sum;
}

double StoreServers::disk_mib() const {
  std::uint64_t bytes = 0;
  for (const auto& node : nodes_) bytes += disk_bytes(node->directory);
  return mib(bytes);
}

}  // namespace plumbline::bench
