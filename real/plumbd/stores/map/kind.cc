#include "real/plumbd/stores/map/kind.h"

#include <utility>
#include <vector>

#include "nodes/map/backup.h"
#include "nodes/map/survey/survey.h"
#include "real/console/nodes.h"

namespace plumbline::process {
namespace {

struct MapDriver final : Driver {
  using Driver::Driver;

  std::unique_ptr<replica::Replica> make_node(World& world,
                                              replica::ReplicaOptions options) override {
    std::vector<replica::ReplicaOptions> groups = settings().other_groups;
    groups.insert(groups.begin(), std::move(options));
    return console::make_map(world, std::move(groups), settings().console);
  }
};

Result<std::string> restore_map(World& world, const ReplicaSettings& settings) {
  const auto revision = map::restore_store(world, settings.options, *settings.backup);
  if (!revision) return revision.error();
  return "as revision " + std::to_string(revision->value);
}

}  // namespace

const StoreKind kMapKind{
    .name = "map",
    .store_flag_help = "map",
    .make_driver = make_driver<MapDriver>,
    .restore = restore_map,
    .engine = {.survey = map::survey_map},
};

}  // namespace plumbline::process
