#include "scenarios/subjects/compose/layout_keys.h"

#include <arpa/inet.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace plumbline::compose {
namespace {

using supervisor::ContainerLayout;
using supervisor::HostMount;

const std::map<std::string_view, int> kLimits = {
    {"as", RLIMIT_AS},           {"core", RLIMIT_CORE},         {"cpu", RLIMIT_CPU},
    {"data", RLIMIT_DATA},       {"fsize", RLIMIT_FSIZE},       {"locks", RLIMIT_LOCKS},
    {"memlock", RLIMIT_MEMLOCK}, {"msgqueue", RLIMIT_MSGQUEUE}, {"nice", RLIMIT_NICE},
    {"nofile", RLIMIT_NOFILE},   {"nproc", RLIMIT_NPROC},       {"rss", RLIMIT_RSS},
    {"rtprio", RLIMIT_RTPRIO},   {"rttime", RLIMIT_RTTIME},     {"sigpending", RLIMIT_SIGPENDING},
    {"stack", RLIMIT_STACK}};

// They matter only under a load that no run has, or permit what a host permits anyway.
const std::set<std::string_view> kSysctlsWithoutEffect = {"net.core.somaxconn",
                                                          "net.ipv4.ip_local_port_range",
                                                          "net.ipv4.ip_unprivileged_port_start",
                                                          "net.ipv4.ping_group_range",
                                                          "net.ipv4.tcp_fin_timeout",
                                                          "net.ipv4.tcp_max_syn_backlog",
                                                          "net.ipv4.tcp_rmem",
                                                          "net.ipv4.tcp_syncookies",
                                                          "net.ipv4.tcp_tw_reuse",
                                                          "net.ipv4.tcp_wmem",
                                                          "vm.max_map_count",
                                                          "vm.overcommit_memory"};

// Docker's usual address for `host-gateway`. Nothing answers there.
constexpr const char* kGateway = "172.17.0.1";

void add_mount(HostMount mount, Entry& entry) {
  if (!mount.target.starts_with('/') || mount.target.find_first_not_of('/') == std::string::npos)
    refuse_value(mount.target, "is no absolute path below /");
  mount.target.erase(mount.target.find_last_not_of('/') + 1);
  entry.layout.mounts.push_back(std::move(mount));
}

std::string options_of_tmpfs(const Json& tmpfs) {
  std::string options;
  if (const std::int64_t size = bytes_in(tmpfs, "size"); size > 0)
    options = "size=" + std::to_string(size);
  if (member(tmpfs, "mode").is_null()) return options;
  const auto mode = tmpfs["mode"].get<unsigned>();
  options += options.empty() ? "mode=" : ",mode=";
  for (const int shift : {9, 6, 3, 0}) options += std::to_string(mode >> shift & 7);
  return options;
}

void read_volume(const Json& project, const Json& volume, Entry& entry) {
  const std::string type = text_in(volume, "type");
  HostMount mount{.source = text_in(volume, "source"),
                  .target = text_in(volume, "target"),
                  .is_read_only = member(volume, "read_only") == true};
  if (type == "tmpfs") {
    mount.kind = HostMount::Kind::kMemory;
    mount.options = options_of_tmpfs(member(volume, "tmpfs"));
  } else if (type == "volume") {
    mount.kind = mount.source.empty() ? HostMount::Kind::kOwn : HostMount::Kind::kShared;
    const Json& declared = member(member(project, "volumes"), mount.source);
    if (!member(member(volume, "volume"), "subpath").is_null() ||
        !member(declared, "driver_opts").is_null())
      refuse_value(mount.source,
                   "has a subpath or driver_opts, which have no model; use a plain volume");
    if (member(member(volume, "volume"), "nocopy") != true) mount.image = kImageOfService;
  } else if (type != "bind" || mount.source.empty()) {
    refuse_value(volume, "has no model; use a volume, a bind mount or tmpfs");
  }
  if (mount.source.ends_with(".sock"))
    refuse_value(mount.source, "is a socket, and nothing outside is simulated; remove it");
  add_mount(std::move(mount), entry);
}

void read_tmpfs(const std::string& text, Entry& entry) {
  const std::size_t colon = std::min(text.find(':'), text.size());
  add_mount({.kind = HostMount::Kind::kMemory,
             .target = text.substr(0, colon),
             .options = text.substr(std::min(colon + 1, text.size()))},
            entry);
}

// `section` is "configs" or "secrets".
void read_file(const Json& project, const std::string& section, const Json& one, Entry& entry) {
  const std::string name = text_in(one, "source");
  const std::string file = text_in(member(member(project, section), name), "file");
  if (file.empty()) refuse_value(name, "has no model unless it has a `file`; put it into one");
  if (section == "secrets") entry.secret_files.push_back(name + "=" + file);
  const std::string folder = section == "secrets" ? "/run/secrets/" : "/";
  const std::string target = text_in(one, "target").empty() ? name : text_in(one, "target");
  add_mount({.source = file,
             .target = (target.starts_with('/') ? "" : folder) + target,
             .is_read_only = true},
            entry);
}

// Compose prints no member that is 0, and -1 stands for no limit.
ContainerLayout::Limit limit_of(const std::string& name, const Json& value) {
  if (!kLimits.contains(name)) refuse_value(name, "is no limit of Linux; use one such as nofile");
  const auto bound = [&](const char* which) {
    return static_cast<std::uint64_t>(value.is_object() ? value.value(which, std::int64_t{0})
                                                        : value.get<std::int64_t>());
  };
  if (bound("soft") > bound("hard")) refuse_value(name, "has a soft limit above its hard one");
  return {kLimits.at(name), bound("soft"), bound("hard")};
}

std::string line_of_hosts(const std::string& host) {
  const std::size_t end = host.find_first_of("=:");
  std::string address = host.substr(end + 1);
  std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
  if (address == "host-gateway") address = kGateway;
  in6_addr parsed{};
  if (!harness::is_host_name(host.substr(0, end)) ||
      ::inet_pton(address.contains(':') ? AF_INET6 : AF_INET, address.c_str(), &parsed) != 1)
    refuse_value(host, "is not NAME=ADDRESS");
  return address + "\t" + host.substr(0, end) + "\n";
}

std::string line_of_resolver(std::string line, const Json& value) {
  for (const std::string& word : words_of(value)) line += " " + word;
  return line + "\n";
}

}  // namespace

bool read_layout_key(const Json& project, const Json& service, const std::string& key,
                     Entry& entry) {
  const Json& value = service[key];
  ContainerLayout& container = *entry.layout.container;
  if (key == "volumes") {
    for (const Json& volume : list_of(value)) read_volume(project, volume, entry);
  } else if (key == "tmpfs") {
    for (const std::string& one : words_of(value)) read_tmpfs(one, entry);
  } else if (key == "configs" || key == "secrets") {
    for (const Json& one : list_of(value)) read_file(project, key, one, entry);
  } else if (key == "ulimits") {
    for (const auto& [name, one] : map_of(value)) container.limits.push_back(limit_of(name, one));
  } else if (key == "mem_limit") {
    container.memory_bytes = std::max<std::int64_t>(0, bytes_in(service, key));
  } else if (key == "shm_size") {
    if (bytes_in(service, key) > 0) container.shared_memory_bytes = bytes_in(service, key);
  } else if (key == "init" || key == "read_only") {
    (key == "init" ? container.has_init : container.is_read_only) = value.get<bool>();
  } else if (key == "group_add") {
    container.groups = words_of(value);
  } else if (key == "extra_hosts") {
    for (const std::string& host : words_of(value)) container.further_hosts += line_of_hosts(host);
  } else if (key == "dns_search" || key == "dns_opt") {
    container.resolver += line_of_resolver(key == "dns_opt" ? "options" : "search", value);
  } else if (key == "sysctls") {
    for (const auto& [name, one] : map_of(value)) {
      if (!kSysctlsWithoutEffect.contains(name))
        refuse_value(name, "has no model: the settings of the kernel are fixed; remove it");
    }
  } else {
    return false;
  }
  return true;
}

}  // namespace plumbline::compose
