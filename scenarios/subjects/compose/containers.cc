#include "scenarios/subjects/compose/containers.h"

#include <algorithm>
#include <cctype>
#include <csignal>
#include <filesystem>
#include <map>
#include <set>

#include "nodes/base/for_terminal.h"
#include "nodes/base/parse_number.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::compose {
namespace {

namespace fs = std::filesystem;
using supervisor::HostMount;

constexpr const char* kPathOfDocker =
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
constexpr Duration kCheckTimeOfDocker = seconds(30);  // both the interval and the timeout
constexpr Duration kStartIntervalOfDocker = seconds(5);
constexpr int kRetriesOfDocker = 3;

Error refusal(const Entry& entry, const std::string& key, const std::string& text) {
  return Error{Errc::kInvalid, "services." + entry.key + "." + key + ": " + text};
}

template <class Value>
Value first_set(const Value& own, const Value& of_image, const Value& by_default = {}) {
  return own != Value() ? own : of_image != Value() ? of_image : by_default;
}

std::optional<int> signal_named(std::string name) {
  const std::map<std::string, int> known = {
      {"HUP", SIGHUP},   {"INT", SIGINT},   {"QUIT", SIGQUIT}, {"KILL", SIGKILL},
      {"USR1", SIGUSR1}, {"USR2", SIGUSR2}, {"TERM", SIGTERM}, {"WINCH", SIGWINCH},
      {"PWR", SIGPWR},   {"RTMIN+3", 37}};
  std::ranges::transform(name, name.begin(), [](unsigned char c) { return std::toupper(c); });
  if (name.starts_with("SIG")) name.erase(0, 3);
  if (known.contains(name)) return known.at(name);
  const std::optional<int> number = parse_number<int>(name);
  return number > 0 && number < NSIG ? number : std::nullopt;
}

Status complete_health_check(Entry& entry, const images::HealthCheck& of_image) {
  images::HealthCheck& check = entry.health_check;
  harness::Container& container = *entry.service.container;
  check = {first_set(check.test, of_image.test, {"NONE"}),
           first_set(check.interval, of_image.interval, kCheckTimeOfDocker),
           first_set(check.timeout, of_image.timeout, kCheckTimeOfDocker),
           first_set(check.start_period, of_image.start_period),
           first_set(check.retries, of_image.retries, kRetriesOfDocker)};
  const std::string& form = check.test.front();
  if (form == "NONE") return {};
  if ((form != "CMD" && form != "CMD-SHELL") || check.test.size() == 1)
    return refusal(entry, "healthcheck", "its test must be CMD or CMD-SHELL, and a command");
  if (form == "CMD-SHELL") container.health_check = {"/bin/sh", "-c"};
  container.health_check.insert(container.health_check.end(), check.test.begin() + 1,
                                check.test.end());
  container.check_within = check.timeout;
  container.first_checks_every = check.start_period.ns > 0
                                     ? first_set(entry.start_interval, kStartIntervalOfDocker)
                                     : check.interval;
  return {};
}

Status complete_container(Entry& entry, const images::Image& image) {
  harness::Container& container = *entry.service.container;
  // An own entrypoint also replaces the command of the image.
  container.command = entry.entrypoint.value_or(image.entrypoint);
  if (container.command == Words{""}) container.command.clear();
  const Words arguments = entry.command.value_or(entry.entrypoint ? Words() : image.command);
  container.command.insert(container.command.end(), arguments.begin(), arguments.end());
  if (container.command.empty())
    return refusal(entry, "command", "is missing, and the image has none; add one");
  container.folder = first_set<std::string>(container.folder, image.working_folder, "/");
  container.user = first_set(container.user, image.user);
  const std::string stop_signal =
      first_set<std::string>(entry.stop_signal, image.stop_signal, "TERM");
  if (!signal_named(stop_signal))
    return refusal(entry, "stop_signal", for_terminal(stop_signal) + " is unknown; use its number");
  container.stop_signal = *signal_named(stop_signal);
  Words inherited = image.environment;
  std::erase_if(inherited, [&](const std::string& one) {
    return std::ranges::count(entry.unset_variables, inputs::name_of_variable(one)) > 0;
  });
  entry.service.environment = inputs::overridden(
      inputs::overridden({kPathOfDocker, "HOSTNAME=" + entry.layout.names.front()}, inherited),
      entry.service.environment);
  return complete_health_check(entry, image.health_check);
}

// Each VOLUME of the image that no mount has is a volume without a name.
void add_volumes(const images::Image& image, std::vector<HostMount>& mounts) {
  for (const std::string& path : image.volumes) {
    if (!std::ranges::contains(mounts, path, &HostMount::target))
      mounts.push_back({.kind = HostMount::Kind::kOwn, .target = path, .image = kImageOfService});
  }
  for (HostMount& mount : mounts) {
    if (mount.image == kImageOfService) mount.image = image.folder;
  }
}

// REQUIRES: the entry has its final mounts, but its container is not completed yet.
Status add_second_version(Entry& entry, const std::string& folder) {
  if (entry.second_image.empty()) return {};
  const Result<images::Image> image = images::open_image(entry.second_image, folder);
  if (!image) return refusal(entry, "labels", "plumbline.upgrade: " + image.error().detail);
  Entry second = entry;
  second.service.image = entry.second_image;
  second.layout.image = image->folder;
  add_volumes(*image, second.layout.mounts);
  if (Status completed = complete_container(second, *image); !completed) return completed;
  entry.service.second = {std::move(second.service)};
  entry.second_layout = std::move(second.layout);
  return {};
}

// Docker creates the folder of a bind mount if it is missing. An empty one is a volume then.
void locate_source(HostMount& mount, const std::string& folder, const inputs::FolderView& view) {
  if (mount.kind != HostMount::Kind::kOfMachine) return;
  const fs::path source = (fs::path(folder) / mount.source).lexically_normal();
  std::error_code error;
  const bool is_empty = !fs::exists(source, error) ||
                        (fs::is_directory(source, error) && fs::is_empty(source, error));
  if (is_empty && !mount.is_read_only) mount.kind = HostMount::Kind::kShared;
  mount.source = inputs::FolderView{view.shown, view.real}.real_path(source);
}

// Only a volume of one service can be on a simulated disk.
void keep_volumes_on_disks(std::vector<Entry>& entries) {
  std::map<std::string, std::set<const Entry*>> users;
  std::set<std::string> volumes;
  for (const Entry& entry : entries) {
    for (const HostMount& mount : entry.layout.mounts) {
      users[mount.source].insert(&entry);
      if (mount.kind == HostMount::Kind::kShared) volumes.insert(mount.source);
    }
  }
  for (Entry& entry : entries) {
    for (HostMount& mount : entry.layout.mounts) {
      if (volumes.contains(mount.source))
        mount.kind =
            users.at(mount.source).size() > 1 ? HostMount::Kind::kShared : HostMount::Kind::kOwn;
    }
  }
}

Status check_needs(const Entry& entry, const std::vector<Entry>& entries) {
  for (const harness::Container::Need& need : entry.service.container->needs) {
    const harness::Service& other = entries[need.node.value - 1].service;
    if (need.until == harness::Container::Need::Until::kHealthy &&
        (other.container->health_check.empty() || other.container->is_job))
      return refusal(
          entry, "depends_on",
          other.name + " never becomes healthy; it needs a healthcheck, and must be no job");
  }
  return {};
}

}  // namespace

Status complete_entries(std::vector<Entry>& entries, const std::string& folder,
                        const inputs::FolderView& view) {
  std::map<const Entry*, images::Image> image_of;
  for (Entry& entry : entries) {
    const Result<images::Image> image = images::open_image(entry.service.image, folder);
    if (!image) return refusal(entry, "image", image.error().detail);
    add_volumes(image_of[&entry] = *image, entry.layout.mounts);
    for (HostMount& mount : entry.layout.mounts) locate_source(mount, folder, view);
  }
  keep_volumes_on_disks(entries);
  for (Entry& entry : entries) {
    if (Status upgraded = add_second_version(entry, folder); !upgraded) return upgraded;
    if (Status done = complete_container(entry, image_of.at(&entry)); !done) return done;
  }
  for (const Entry& entry : entries) {
    if (Status met = check_needs(entry, entries); !met) return met;
  }
  return {};
}

// Docker calls a service unhealthy after its start period and its retries. They may start in turn.
harness::Declarations declarations_of(const std::vector<Entry>& entries) {
  constexpr Duration kLimitMax = seconds(3'600);
  harness::Declarations declared;
  const Duration usual = declared.start_within;
  declared.recover_within = usual;
  for (const Entry& entry : entries) {
    const harness::Container& container = *entry.service.container;
    if (entry.is_spared || container.is_job) declared.spared.push_back(entry.service.name);
    if (entry.is_exposed) declared.exposed.push_back(entry.service.name);
    if (container.health_check.empty()) continue;
    const images::HealthCheck& check = entry.health_check;
    const Duration patience =
        std::min(kLimitMax, check.start_period + std::min(check.interval, kLimitMax) *
                                                     std::min(check.retries, 10'000));
    declared.start_within = std::min(kLimitMax, declared.start_within + patience);
    declared.recover_within =
        std::max(*declared.recover_within, std::min(kLimitMax, usual + check.start_period));
  }
  return declared;
}

}  // namespace plumbline::compose
