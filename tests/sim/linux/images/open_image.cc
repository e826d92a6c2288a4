// open_image REFERENCE FOLDER
// Prints the image as JSON, or the error.

#include <iostream>

#include "nodes/base/json/json.h"
#include "sim/linux/images/image.h"

int main(int argc, char** argv) {
  if (argc != 3) return 2;
  const auto image = plumbline::images::open_image(argv[1], argv[2]);
  if (!image) {
    std::cerr << name_of(image.error().code) << ": " << image.error().detail << "\n";
    return 1;
  }
  const plumbline::images::HealthCheck& check = image->health_check;
  std::cout << plumbline::dump_json(nlohmann::json{
      {"digest", image->digest},
      {"folder", image->folder},
      {"start", {image->entrypoint, image->command, image->environment}},
      {"user", image->user},
      {"working_folder", image->working_folder},
      {"stop_signal", image->stop_signal},
      {"volumes", image->volumes},
      {"health_check",
       {check.test, check.interval.ns, check.timeout.ns, check.start_period.ns, check.retries}}});
}
