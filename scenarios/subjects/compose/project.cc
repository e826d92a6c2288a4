#include "scenarios/subjects/compose/project.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "nodes/base/for_terminal.h"
#include "nodes/base/json/json.h"
#include "nodes/base/parse_number.h"
#include "scenarios/subjects/compose/layout_keys.h"
#include "scenarios/subjects/compose/values.h"

namespace plumbline::compose {
namespace {

using harness::Container;
using Network = supervisor::ContainerLayout::Network;
using Until = Container::Need::Until;

constexpr std::size_t kProblemsShownMax = 20;

constexpr std::uint32_t kReplicasMax = 64;

// They are about the engine or the machine outside, or grant what a host has anyway.
const std::set<std::string_view> kKeysWithoutEffect = {"annotations",    "attach",
                                                       "cap_add",        "cgroup",
                                                       "cgroup_parent",  "cpu_shares",
                                                       "develop",        "dns",
                                                       "expose",         "isolation",
                                                       "label_file",     "logging",
                                                       "mac_address",    "mem_reservation",
                                                       "mem_swappiness", "oom_kill_disable",
                                                       "oom_score_adj",  "ports",
                                                       "privileged",     "profiles",
                                                       "pull_policy",    "tty"};

// They only take away speed or rights, so a failure holds with them too. A pass names them.
const std::set<std::string_view> kUntestedKeys = {
    "blkio_config", "cap_drop", "cpu_count",  "cpu_percent",  "cpu_period", "cpu_quota",
    "cpus",         "cpuset",   "pids_limit", "security_opt", "storage_opt"};

const std::map<std::string_view, const char*> kReasons = {
    {"devices", "a host has no devices"},
    {"env_file", "this is not the output of `docker compose config`, which resolves it"},
    {"extends", "this is not the output of `docker compose config`, which resolves it"},
    {"gpus", "a host has no devices"},
    {"ipc", "services cannot share memory"},
    {"pid", "services cannot see each other's processes"},
    {"volumes_from", "name each volume under `volumes`"}};

class ProjectReader {
 public:
  explicit ProjectReader(const Json& project) : project_(project) {}

  Result<std::vector<Entry>> read() {
    for (const auto& [name, service] : map_of(project_.at("services")))
      attempt(name + ".replicas", [&] { add_replicas(name, service); });
    Words names;
    for (const Entry& entry : entries_) names.push_back(entry.service.name);
    if (const std::string misfit = harness::misfit_of_service_names(names); !misfit.empty())
      return Error{Errc::kInvalid, "services: " + misfit};
    for (Entry& entry : entries_) read_service(entry);
    // These need the networks of the others.
    for (const Entry& entry : entries_)
      attempt(entry.key + ".links", [&] { read_links(member(service_of(entry), "links")); });
    if (problems_.empty()) find_cycle();
    if (entries_.empty() && problems_.empty())
      problems_.emplace_back("services: there is none; add one");
    if (problems_.empty()) return std::move(entries_);
    problems_.resize(std::min(problems_.size(), kProblemsShownMax));
    std::string all;
    for (const std::string& one : problems_) all += (all.empty() ? "" : "\n  ") + one;
    return Error{Errc::kInvalid, all};
  }

 private:
  using Read = void (ProjectReader::*)(const Json&, Entry&);

  void attempt(const std::string& path, const auto& action) {
    const std::string head = "services." + for_terminal(path.substr(0, 200)) + ": ";
    try {
      action();
    } catch (const Refusal& refusal) {
      add_problem(head + refusal.text);
    } catch (const Json::exception&) {
      add_problem(head + "has not the form that `docker compose config --format json` prints");
    }
  }

  // Replicas have the same ones.
  void add_problem(const std::string& text) {
    if (!std::ranges::contains(problems_, text)) problems_.push_back(text);
  }

  const Json& service_of(const Entry& entry) const { return project_["services"][entry.key]; }

  std::vector<Entry*> replicas_of(const std::string& key) {
    std::vector<Entry*> found;
    for (Entry& entry : entries_) {
      if (entry.key == key) found.push_back(&entry);
    }
    return found;
  }

  void add_replicas(const std::string& key, const Json& service) {
    const Json& in_deploy = member(member(service, "deploy"), "replicas");
    const Json& given = in_deploy.is_null() ? member(service, "scale") : in_deploy;
    const auto count = parse_number<std::uint32_t>(given.is_null() ? "1" : text_of(given));
    if (!count || *count > kReplicasMax) refuse_value(given, "is no number from 0 to 64");
    for (std::uint32_t i = 1; i <= *count; ++i) {
      const std::string numbered = key + "-" + std::to_string(i);
      const std::string name = *count == 1 ? key : numbered;
      entries_.push_back({.key = key,
                          .container_name = text_in(project_, "name") + "-" + numbered,
                          .service = {.name = name, .container = Container{.folder = {}}},
                          .layout = {.names = {name}, .container = supervisor::ContainerLayout()}});
    }
  }

  void read_service(Entry& entry) {
    const Json& service = service_of(entry);
    if (!service.is_object()) return add_problem("services." + entry.key + ": is empty");
    for (const auto& [key, value] : map_of(service)) {
      if (value.is_null() || key.starts_with("x-") || kKeysWithoutEffect.contains(key)) continue;
      attempt(entry.key + "." + key, [&] {
        if (!read_layout_key(project_, service, key, entry)) read_key(key, value, entry);
      });
    }
    attempt(entry.key + ".networks", [&] { join_networks(service, entry); });
    if (entry.service.image.empty()) add_problem("services." + entry.key + ": needs an `image`");
  }

  void read_key(const std::string& key, const Json& value, Entry& entry) {
    static const std::map<std::string_view, Read> kReaders = {
        {"depends_on", &ProjectReader::read_needs},
        {"deploy", &ProjectReader::read_deploy},
        {"environment", &ProjectReader::read_environment},
        {"healthcheck", &ProjectReader::read_health_check},
        {"labels", &ProjectReader::read_labels},
        {"restart", &ProjectReader::read_restart}};
    Container& container = *entry.service.container;
    const std::map<std::string_view, std::string*> texts = {{"image", &entry.service.image},
                                                            {"stop_signal", &entry.stop_signal},
                                                            {"user", &container.user},
                                                            {"working_dir", &container.folder}};
    if (kReaders.contains(key)) return (this->*kReaders.at(key))(value, entry);
    if (texts.contains(key)) {
      *texts.at(key) = text_of(value);
    } else if (key == "command" || key == "entrypoint") {
      (key == "command" ? entry.command : entry.entrypoint) = words_of(value);
    } else if (key == "build") {
      entry.service.image = text_in(project_, "name") + "-" + entry.key;  // unless it has one
    } else if (key == "hostname" || key == "container_name") {
      (key == "hostname" ? entry.layout.names.front() : entry.container_name) = name_of(value);
    } else if (key == "stop_grace_period") {
      container.stops_within = duration_in(service_of(entry), key);
    } else if (key == "stdin_open") {
      container.keeps_input_open = value.get<bool>();
    } else if (key == "memswap_limit") {
      // It counts memory and swap together. The keys come in the order of their names.
      std::int64_t& limit = entry.layout.container->memory_bytes;
      const std::int64_t both = bytes_in(service_of(entry), key);
      if (limit > 0) limit = both < 0 ? 0 : std::max(limit, both);
    } else if (kUntestedKeys.contains(key)) {
      container.untested_keys.push_back(key);
    } else {
      check_key(key, value);
    }
  }

  static void check_key(const std::string& key, const Json& value) {
    if (key == "links" || key == "networks" || key == "scale") return;
    if (key == "platform") {
      if (!text_of(value).starts_with("linux/amd64") && value != "linux/x86_64" && value != "linux")
        refuse_value(value, "cannot run here; use linux/amd64");
    } else if (key == "network_mode") {
      if (value != "bridge" && value != "none")
        refuse_value(value, "has no model; remove it, and let the services use each other's names");
    } else {
      throw Refusal{kReasons.contains(key)
                        ? std::string("has no model: ") + kReasons.at(key)
                        : "has no model; remove it if the services work without it"};
    }
  }

  static std::string name_of(const Json& value) {
    if (!harness::is_host_name(text_of(value))) refuse_value(value, "is no name of a host");
    return text_of(value);
  }

  void read_environment(const Json& value, Entry& entry) {
    for (const auto& [name, one] : map_of(value)) {
      if (one.is_null()) entry.unset_variables.push_back(name);
      if (!one.is_null()) entry.service.environment.push_back(text_of(name) + "=" + text_of(one));
    }
  }

  void read_labels(const Json& value, Entry& entry) {
    for (const auto& [name, one] : map_of(value)) {
      if (!name.starts_with("plumbline.")) continue;
      const std::string text = text_of(one);
      if (name == "plumbline.upgrade") {
        entry.second_image = text;
        continue;
      }
      if (name != "plumbline.spared")
        refuse_value(name, "is unknown; there are plumbline.spared and plumbline.upgrade");
      entry.is_spared = text == "true" || text == "yes";
      entry.is_exposed = text == "false" || text == "no";
      if (!entry.is_spared && !entry.is_exposed) refuse_value(one, "is neither true nor false");
    }
  }

  void read_health_check(const Json& value, Entry& entry) {
    images::HealthCheck& check = entry.health_check;
    if (!member(value, "test").is_null()) check.test = words_of(value["test"]);
    if (member(value, "disable") == true) check.test = {"NONE"};
    check.interval = duration_in(value, "interval");
    check.timeout = duration_in(value, "timeout");
    check.start_period = duration_in(value, "start_period");
    check.retries = static_cast<int>(
        std::clamp<std::int64_t>(value.value("retries", std::int64_t{0}), 0, 10'000));
    entry.start_interval = duration_in(value, "start_interval");
  }

  void read_needs(const Json& value, Entry& entry) {
    const std::map<std::string, Until> conditions = {
        {"", Until::kStarted},
        {"service_started", Until::kStarted},
        {"service_healthy", Until::kHealthy},
        {"service_completed_successfully", Until::kCompleted}};
    for (const auto& [name, need] : map_of(value)) {
      const std::vector<Entry*> others = replicas_of(name);
      if (others.empty() && member(need, "required") == false) continue;
      if (others.empty()) refuse_value(name, "is no service that runs; check COMPOSE_PROFILES");
      const auto until = conditions.find(text_in(need, "condition"));
      if (until == conditions.end()) refuse_value(need["condition"], "is no condition");
      for (Entry* const other : others) {
        const NodeId node(static_cast<std::uint32_t>(other - entries_.data() + 1));
        entry.service.container->needs.push_back({node, until->second});
        if (until->second == Until::kCompleted) other->service.container->is_job = true;
      }
    }
  }

  void read_restart(const Json& value, Entry& entry) {
    using enum Container::Restart;
    const std::map<std::string, Container::Restart> policies = {{"no", kNever},
                                                                {"false", kNever},
                                                                {"none", kNever},
                                                                {"on-failure", kOnFailure},
                                                                {"always", kAlways},
                                                                {"any", kAlways},
                                                                {"unless-stopped", kAlways}};
    const std::string text = text_of(value);
    const std::size_t colon = text.find(':');
    const auto policy = policies.find(text.substr(0, colon));
    const auto most =
        parse_number<std::size_t>(colon == std::string::npos ? "0" : text.substr(colon + 1));
    if (policy == policies.end() || !most)
      refuse_value(value, "is no policy; use no, always, unless-stopped or on-failure[:N]");
    entry.service.container->restart = policy->second;
    entry.service.container->restarts_max = *most == 0 ? SIZE_MAX : *most;
  }

  void read_deploy(const Json& value, Entry& entry) {
    const Json& limits = member(member(value, "resources"), "limits");
    entry.layout.container->memory_bytes = std::max<std::int64_t>(0, bytes_in(limits, "memory"));
    for (const char* const key : {"cpus", "pids"}) {
      if (!member(limits, key).is_null()) entry.service.container->untested_keys.emplace_back(key);
    }
    if (!member(member(member(value, "resources"), "reservations"), "devices").is_null())
      check_key("devices", value);
    const Json& policy = member(value, "restart_policy");
    if (policy.is_null()) return;
    const std::string most = text_in(policy, "max_attempts");
    read_restart(policy.value("condition", "any") + ":" + (most.empty() ? "0" : most), entry);
  }

  // A container has one address on all its networks.
  void join_networks(const Json& service, Entry& entry) const {
    if (member(service, "network_mode") == "none") return;
    const Json& given = member(service, "networks");
    const Json networks = given.empty() ? Json{{"default", nullptr}} : given;
    for (const auto& [key, network] : map_of(networks)) {
      const std::string name = text_in(member(member(project_, "networks"), key), "name");
      Network joined{name.empty() ? text_in(project_, "name") + "_" + key : name,
                     {entry.container_name, entry.key, entry.service.name, entry.layout.names[0]}};
      if (!member(network, "aliases").is_null()) {
        for (const Json& alias : list_of(network["aliases"]))
          joined.names.push_back(name_of(alias));
      }
      entry.layout.container->networks.push_back(std::move(joined));
      if (!member(network, "ipv6_address").is_null())
        refuse_value(network["ipv6_address"], "has no model; hosts reach each other only by IPv4");
      const std::string address = text_in(network, "ipv4_address");
      if (!address.empty() && !std::exchange(entry.service.address, address).empty())
        refuse_value(address, "is a second address, but a host has only one; remove it");
    }
  }

  void read_links(const Json& value) {
    for (const std::string& link : value.is_null() ? Words() : words_of(value)) {
      const std::vector<Entry*> others = replicas_of(link.substr(0, link.find(':')));
      if (others.empty()) refuse_value(link, "names no service");
      for (Entry* const other : others) {
        for (Network& network : other->layout.container->networks)
          network.names.push_back(name_of(link.substr(link.find(':') + 1)));
      }
    }
  }

  void find_cycle() {
    std::set<NodeId> startable;
    for (std::size_t round = 0; round < entries_.size(); ++round) {
      for (NodeId node(1); node.value <= entries_.size(); ++node.value) {
        if (std::ranges::all_of(entries_[node.value - 1].service.container->needs,
                                [&](const auto& need) { return startable.contains(need.node); }))
          startable.insert(node);
      }
    }
    for (NodeId node(1); node.value <= entries_.size(); ++node.value) {
      if (!startable.contains(node))
        return problems_.push_back("services." + entries_[node.value - 1].key +
                                   ".depends_on: leads into a cycle; break it");
    }
  }

  const Json& project_;
  std::vector<Entry> entries_;
  Words problems_;
};

bool has_services(const Json& project) {
  return project.is_object() && member(project, "services").is_object();
}

}  // namespace

bool is_project(std::string_view text) { return has_services(parse_json_text(text)); }

Result<std::vector<Entry>> parse_project(std::string_view text) {
  const Json project = parse_json_text(text);
  if (has_services(project)) return ProjectReader(project).read();
  return Error{Errc::kInvalid,
               "services: is missing; use the output of `docker compose config --format json`"};
}

}  // namespace plumbline::compose
