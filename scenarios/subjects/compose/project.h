#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/result.h"
#include "scenarios/subjects/script/service.h"
#include "sim/linux/images/image.h"
#include "sim/linux/protocol/host_layout.h"

namespace plumbline::compose {

using Words = std::vector<std::string>;

// Stands in HostMount::image until the image is open.
inline constexpr const char* kImageOfService = "?";

// A container of a service, as the file has it. What it leaves open comes from its image.
struct Entry {
  std::string key;  // the name of the service, which its replicas share
  std::string container_name;
  harness::Service service;  // with a container, whose folder may be empty
  // The source of a mount of the machine may be relative. Each named volume is a shared one.
  supervisor::HostLayout layout = {};
  std::optional<Words> entrypoint = {};
  std::optional<Words> command = {};
  Words unset_variables = {};
  Words secret_files = {};  // NAME=PATH
  images::HealthCheck health_check = {};
  Duration start_interval = {};
  std::string stop_signal = {};
  std::string second_image = {};                             // of an upgrade
  std::optional<supervisor::HostLayout> second_layout = {};  // once the entry is completed
  bool is_spared = false;
  bool is_exposed = false;  // to faults, even with test commands
};

// Whether the text is an object of JSON with services. A scenario has none.
bool is_project(std::string_view text);

// Reads what `docker compose config --format json` prints. The services are sorted by their names.
// Errors: kInvalid, with one line for each key that is wrong or has no model.
Result<std::vector<Entry>> parse_project(std::string_view text);

}  // namespace plumbline::compose
