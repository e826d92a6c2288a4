#include "scenarios/run/sim_directory.h"

#include <algorithm>

#include "nodes/fiber/fiber.h"
#include "nodes/service/directory/start.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::scenarios {
namespace {

// A failure leaves a missing or damaged file, with which the next start has to cope.
void try_to_write(Disk& disk, const char* name, const std::string& text) {
  Yield& yield = Yield::never();
  auto file = disk.open(yield, name, OpenMode::kWrite);
  if (!file) file = disk.open(yield, name, OpenMode::kCreate);
  if (file && (*file)->write(yield, 0, text)) static_cast<void>((*file)->sync(yield));
}

}  // namespace

bool keeps_identity(const System& system, const Scenario& scenario) {
  return system.has_identity && !scenario.subject().is_foreign &&
         std::any_of(scenario.faults.begin(), scenario.faults.end(), [](const Fault& fault) {
           return family_of(fault.kind) == FaultFamily::kOperator;
         });
}

void open_directory(World& world, Disk& image, const std::string& system) {
  const directory::Place place{image, &image, name_of(world.self)};
  const auto start_as = [&](NodeId node) {
    return directory::decide_start(place, {.node = node, .cluster = 1, .store = system},
                                   /*accepts_later_replica=*/true);
  };
  auto start = start_as(world.self);
  if (!start && start.error().code == Errc::kCorrupt) {
    // The operator follows the advice.
    if (!world.disk.remove(Yield::never(), directory::kIdentityFile)) return;
    start = start_as(world.self);
  }
  PLUMB_ASSERT(start.ok(), start.error().message());
  const auto found = directory::read_contents(place);
  if (found->has_data && found->owner().node) {
    PLUMB_ASSERT(!start_as(world.self.next()).ok(),
                 "another node could start on the data of " + place.name);
    for (const directory::Owner& other :
         {directory::Owner{.node = world.self, .cluster = 2, .store = system},
          directory::Owner{.node = world.self, .cluster = 1, .store = "other"}}) {
      PLUMB_ASSERT(!directory::decide_start(place, other, /*accepts_later_replica=*/true).ok(),
                   "another store could start on the data of " + place.name);
    }
  }
  for (const char* name : {directory::kSpareIdentityFile, directory::kIdentityFile}) {
    try_to_write(world.disk, name, encode(start->identity));
  }
}

}  // namespace plumbline::scenarios
