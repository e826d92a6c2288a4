#include "scenarios/cli/plant_switch.h"

#include <vector>

#include "nodes/base/nearest.h"
#include "scenarios/campaign/plant_hunt.h"
#include "scenarios/campaign/seed_job.h"

namespace plumbline::cli {
namespace {

constexpr const char* kHowToBuild =
    "; build one that has them with ./dev build plants, and run build/plants/bin/plumbline";

}  // namespace

Status require_plants() {
  // The first is always the unchanged program.
  if (scenarios::woven_plants().size() > 1) return {};
  return Error{Errc::kInvalid, std::string("this build has no injected bugs") + kHowToBuild};
}

Status switch_plant_on(const std::string& id) {
  if (scenarios::select_plant(id)) return {};
  if (const Status plants = require_plants(); !plants) {
    return Error{Errc::kInvalid, "cannot switch on " + id + ": " + plants.error().detail};
  }
  std::vector<std::string> names;
  for (const scenarios::PlantInfo& plant : scenarios::woven_plants()) names.push_back(plant.id);
  const std::string nearest = nearest_name(id, names);
  return Error{Errc::kInvalid, "unknown injected bug " + id +
                                   (nearest.empty() ? "" : "; did you mean " + nearest + "?")};
}

}  // namespace plumbline::cli
