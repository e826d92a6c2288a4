#include "scenarios/subjects/compose/project.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "nodes/base/for_terminal.h"
#include "nodes/base/json/json.h"
#include "nodes/base/parse_number.h"
#include "real/command_line/go_duration.h"

namespace plumbline::compose {
namespace {

using harness::Container;
using Json = nlohmann::json;
using supervisor::HostMount;
using Until = Container::Need::Until;

constexpr std::size_t kProblemsShownMax = 20;

// They are about the engine or the machine outside, or limit what a program may do.
const std::set<std::string_view> kKeysWithoutEffect = {"annotations",
                                                       "attach",
                                                       "blkio_config",
                                                       "cap_add",
                                                       "cap_drop",
                                                       "cgroup",
                                                       "cgroup_parent",
                                                       "cpu_count",
                                                       "cpu_percent",
                                                       "cpu_period",
                                                       "cpu_quota",
                                                       "cpu_shares",
                                                       "cpus",
                                                       "cpuset",
                                                       "develop",
                                                       "expose",
                                                       "group_add",
                                                       "init",
                                                       "logging",
                                                       "mem_limit",
                                                       "mem_reservation",
                                                       "mem_swappiness",
                                                       "memswap_limit",
                                                       "oom_kill_disable",
                                                       "oom_score_adj",
                                                       "pids_limit",
                                                       "ports",
                                                       "privileged",
                                                       "profiles",
                                                       "pull_policy",
                                                       "read_only",
                                                       "security_opt",
                                                       "shm_size",
                                                       "stdin_open",
                                                       "stop_grace_period",
                                                       "tty",
                                                       "ulimits"};

const std::map<std::string_view, const char*> kReasons = {
    {"devices", "a host has no devices"},
    {"dns", "hosts find each other's names without DNS"},
    {"env_file", "this is not the output of `docker compose config`, which resolves it"},
    {"extends", "this is not the output of `docker compose config`, which resolves it"},
    {"gpus", "a host has no devices"},
    {"ipc", "services cannot share memory"},
    {"pid", "services cannot see each other's processes"},
    {"sysctls", "the settings of the kernel are fixed"},
    {"volumes_from", "name each volume under `volumes`"}};

// It follows the path of the key.
struct Refusal {
  std::string text;
};

[[noreturn]] void refuse_value(const Json& value, const std::string& rest) {
  throw Refusal{for_terminal(dump_json_lossy(value).substr(0, 200)) + " " + rest};
}

// Compose doubles each dollar sign, so that its output can be read again.
std::string text_of(const Json& value) {
  if (value.is_number() || value.is_boolean()) return dump_json(value);
  std::string text = value.get<std::string>();
  if (text.find('\0') != std::string::npos) refuse_value(value, "has a zero byte; remove it");
  for (std::size_t at = 0; (at = text.find("$$", at)) != std::string::npos;) text.erase(at++, 1);
  return text;
}

const Json& member(const Json& object, const std::string& name) {
  static const Json kNull;
  if (object.is_null()) return kNull;
  const auto& members = object.get_ref<const Json::object_t&>();
  return members.contains(name) ? members.at(name) : kNull;
}

std::string text_in(const Json& object, const std::string& name) {
  return member(object, name).is_null() ? "" : text_of(member(object, name));
}

const Json::array_t& list_of(const Json& value) { return value.get_ref<const Json::array_t&>(); }
const Json::object_t& map_of(const Json& value) { return value.get_ref<const Json::object_t&>(); }

Words words_of(const Json& value) {
  Words words;
  for (const Json& one : list_of(value)) words.push_back(text_of(one));
  return words;
}

Duration duration_in(const Json& object, const std::string& name) {
  if (member(object, name).is_null()) return {};
  const std::optional<Duration> time = parse_go_duration(text_in(object, name));
  if (!time || *time > seconds(3'600))
    refuse_value(member(object, name), "is no duration of up to an hour, such as 5s");
  return *time;
}

class ProjectReader {
 public:
  explicit ProjectReader(const Json& project) : project_(project) {}

  Result<std::vector<Entry>> read() {
    for (const auto& [name, service] : map_of(project_.at("services"))) {
      attempt(name, [&, &name = name, &service = service] {
        if (member(member(service, "deploy"), "replicas") == 0 || member(service, "scale") == 0)
          return;
        entries_.push_back(
            {.service = {.name = name, .container = Container{.folder = {}}},
             .layout = {.names = {name}, .container = supervisor::ContainerLayout()}});
        names_.push_back(name);
      });
    }
    if (const std::string misfit = harness::misfit_of_service_names(names_); !misfit.empty())
      return Error{Errc::kInvalid, "services: " + misfit};
    for (Entry& entry : entries_) read_service(entry);
    // These need the names and addresses of the others.
    for (const std::string& name : names_) {
      attempt(name + ".links", [&] { read_links(member(service_named(name), "links")); });
      attempt(name + ".extra_hosts",
              [&] { read_hosts(member(service_named(name), "extra_hosts")); });
    }
    if (problems_.empty()) find_cycle();
    if (entries_.empty()) problems_.emplace_back("services: there is none; add one");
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
      problems_.push_back(head + refusal.text);
    } catch (const Json::exception&) {
      problems_.push_back(head +
                          "has not the form that `docker compose config --format json` prints");
    }
  }

  const Json& service_named(const std::string& name) const { return project_["services"][name]; }

  Entry* find(const std::string& name) {
    const auto found = std::ranges::find(names_, name);
    return found == names_.end() ? nullptr : &entries_[found - names_.begin()];
  }

  void read_service(Entry& entry) {
    const std::string& name = entry.service.name;
    if (service_named(name).is_null())
      return problems_.push_back("services." + name + ": is empty");
    for (const auto& [key, value] : map_of(service_named(name))) {
      if (value.is_null() || key.starts_with("x-") || kKeysWithoutEffect.contains(key)) continue;
      attempt(name + "." + key, [&, &key = key, &value = value] { read_key(key, value, entry); });
    }
    if (entry.service.image.empty()) problems_.push_back("services." + name + ": needs an `image`");
  }

  void read_key(const std::string& key, const Json& value, Entry& entry) {
    static const std::map<std::string_view, Read> kReaders = {
        {"configs", &ProjectReader::read_configs},
        {"depends_on", &ProjectReader::read_needs},
        {"deploy", &ProjectReader::read_deploy},
        {"environment", &ProjectReader::read_environment},
        {"healthcheck", &ProjectReader::read_health_check},
        {"labels", &ProjectReader::read_labels},
        {"networks", &ProjectReader::read_networks},
        {"restart", &ProjectReader::read_restart},
        {"secrets", &ProjectReader::read_secrets},
        {"tmpfs", &ProjectReader::read_tmpfs},
        {"volumes", &ProjectReader::read_volumes}};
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
      entry.service.image =
          text_in(project_, "name") + "-" + entry.service.name;  // unless it has one
    } else if (key == "hostname" || key == "container_name") {
      add_name(value, entry, key == "hostname");
    } else {
      check_key(key, value);
    }
  }

  static void check_key(const std::string& key, const Json& value) {
    if (key == "links" || key == "extra_hosts") return;
    if (key == "scale" || key == "replicas") {
      if (value != 1) refuse_value(value, "has no model; give each replica a service of its own");
    } else if (key == "platform") {
      if (!text_of(value).starts_with("linux/amd64") && value != "linux/x86_64" && value != "linux")
        refuse_value(value, "cannot run here; use linux/amd64");
    } else if (key == "network_mode") {
      if (value != "bridge")
        refuse_value(value, "has no model; remove it, and let the services use each other's names");
    } else {
      throw Refusal{kReasons.contains(key)
                        ? std::string("has no model: ") + kReasons.at(key)
                        : "has no model; remove it if the services work without it"};
    }
  }

  static void add_name(const Json& value, Entry& entry, bool is_first = false) {
    const std::string name = text_of(value);
    if (!harness::is_host_name(name)) refuse_value(value, "is no name of a host");
    Words& names = entry.layout.names;
    if (is_first) std::erase(names, name);
    if (std::ranges::count(names, name) == 0)
      names.insert(is_first ? names.begin() : names.end(), name);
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
      if (name != "plumbline.spared")
        refuse_value(name, "is unknown; there is only plumbline.spared");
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
      Entry* const other = find(name);
      if (other == nullptr && member(need, "required") == false) continue;
      if (other == nullptr) refuse_value(name, "is no service that runs; check COMPOSE_PROFILES");
      const auto until = conditions.find(text_in(need, "condition"));
      if (until == conditions.end()) refuse_value(need["condition"], "is no condition");
      const NodeId node(static_cast<std::uint32_t>(other - entries_.data() + 1));
      entry.service.container->needs.push_back({node, until->second});
      if (until->second == Until::kCompleted) other->service.container->is_job = true;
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
    if (!member(value, "replicas").is_null()) check_key("replicas", value["replicas"]);
    if (!member(member(member(value, "resources"), "reservations"), "devices").is_null())
      check_key("devices", value);
    const Json& policy = member(value, "restart_policy");
    if (policy.is_null()) return;
    const std::string most = text_in(policy, "max_attempts");
    read_restart(policy.value("condition", "any") + ":" + (most.empty() ? "0" : most), entry);
  }

  // All services are on one network, so each has one address.
  void read_networks(const Json& value, Entry& entry) {
    for (const auto& [name, network] : map_of(value)) {
      if (!member(network, "aliases").is_null()) {
        for (const Json& alias : list_of(network["aliases"])) add_name(alias, entry);
      }
      if (!member(network, "ipv6_address").is_null())
        refuse_value(network["ipv6_address"], "has no model; hosts reach each other only by IPv4");
      const std::string address = text_in(network, "ipv4_address");
      if (!address.empty() && !std::exchange(entry.service.address, address).empty())
        refuse_value(address, "is a second address, but a host has only one; remove it");
    }
  }

  void read_links(const Json& value) {
    for (const std::string& link : value.is_null() ? Words() : words_of(value)) {
      Entry* const other = find(link.substr(0, link.find(':')));
      if (other == nullptr) refuse_value(link, "names no service");
      add_name(link.substr(link.find(':') + 1), *other);
    }
  }

  void read_hosts(const Json& value) {
    for (const std::string& host : value.is_null() ? Words() : words_of(value)) {
      const std::size_t end = host.find_first_of("=:");
      const auto other = std::ranges::find_if(
          entries_, [&](const Entry& one) { return one.service.address == host.substr(end + 1); });
      if (other == entries_.end())
        refuse_value(
            host,
            "leads to no fixed address of a service, and nothing outside is simulated; remove it");
      add_name(host.substr(0, end), *other);
    }
  }

  static void add_mount(HostMount mount, Entry& entry) {
    if (!mount.target.starts_with('/') || mount.target.find_first_not_of('/') == std::string::npos)
      refuse_value(mount.target, "is no absolute path below /");
    entry.layout.mounts.push_back(std::move(mount));
  }

  void read_volumes(const Json& value, Entry& entry) {
    for (const Json& volume : list_of(value)) {
      const std::string type = text_in(volume, "type");
      HostMount mount{.source = text_in(volume, "source"),
                      .target = text_in(volume, "target"),
                      .is_read_only = member(volume, "read_only") == true};
      if (type == "tmpfs") {
        mount.kind = HostMount::Kind::kMemory;
      } else if (type == "volume") {
        mount.kind = mount.source.empty() ? HostMount::Kind::kOwn : HostMount::Kind::kShared;
        const Json& declared = member(member(project_, "volumes"), mount.source);
        if (!member(member(volume, "volume"), "subpath").is_null() ||
            !member(declared, "driver_opts").is_null())
          refuse_value(mount.source,
                       "has a subpath or driver_opts, which have no model; use a plain volume");
      } else if (type != "bind" || mount.source.empty()) {
        refuse_value(volume, "has no model; use a volume, a bind mount or tmpfs");
      }
      if (mount.source.ends_with(".sock"))
        refuse_value(mount.source, "is a socket, and nothing outside is simulated; remove it");
      add_mount(std::move(mount), entry);
    }
  }

  void read_tmpfs(const Json& value, Entry& entry) {
    for (const std::string& one : words_of(value))
      add_mount({.kind = HostMount::Kind::kMemory, .target = one.substr(0, one.find(':'))}, entry);
  }

  void read_configs(const Json& value, Entry& entry) { read_files(value, "configs", "/", entry); }
  void read_secrets(const Json& value, Entry& entry) {
    read_files(value, "secrets", "/run/secrets/", entry);
  }
  void read_files(const Json& value, const std::string& section, const std::string& folder,
                  Entry& entry) const {
    for (const Json& one : list_of(value)) {
      const std::string name = text_in(one, "source");
      const std::string file = text_in(member(member(project_, section), name), "file");
      if (file.empty()) refuse_value(name, "has no model unless it has a `file`; put it into one");
      if (section == "secrets") entry.secret_files.push_back(name + "=" + file);
      const std::string target = text_in(one, "target").empty() ? name : text_in(one, "target");
      add_mount({.source = file,
                 .target = (target.starts_with('/') ? "" : folder) + target,
                 .is_read_only = true},
                entry);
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
        return problems_.push_back("services." + names_[node.value - 1] +
                                   ".depends_on: leads into a cycle; break it");
    }
  }

  const Json& project_;
  std::vector<Entry> entries_;
  Words names_;  // of the entries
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
