#pragma once

#include <optional>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/base/time.h"

// Images of containers, unpacked for simulated hosts.
namespace plumbline::images {

// Durations and counts of 0 stand for Docker's defaults.
struct HealthCheck {
  std::vector<std::string> test = {};  // "NONE", "CMD" or "CMD-SHELL" comes first; empty: unset
  Duration interval = {};
  Duration timeout = {};
  Duration start_period = {};
  int retries = 0;
};

struct Image {
  std::string digest;  // "sha256:...", of its configuration, which covers the layers
  std::string folder;  // in the cache
  std::vector<std::string> entrypoint = {};
  std::vector<std::string> command = {};
  std::vector<std::string> environment = {};  // NAME=VALUE
  std::string user = {};                      // USER[:GROUP], as names or numbers
  std::string working_folder = {};
  std::string stop_signal = {};
  HealthCheck health_check = {};
  std::vector<std::string> volumes = {};  // the absolute paths of VOLUME, sorted
};

// `reference` is the path of an archive or of an OCI layout, or a name such as "postgres:16".
// Relative paths, and the search for a name, begin in `folder`.
// Errors: kNotFound, kInvalid, kIo; the detail names the image and the remedy.
Result<Image> open_image(const std::string& reference, const std::string& folder);

}  // namespace plumbline::images
