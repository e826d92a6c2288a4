#include "nodes/controller/survey/survey.h"

#include "nodes/controller/namespaces/machine.h"
#include "nodes/controller/node.h"

namespace plumbline::controller {
namespace {

constexpr std::size_t kVerifiedAtOnce = 1 << 20;

// Reading a capture verifies each page.
Status read_namespaces(Yield& yield, World& world, salvage::Survey& survey) {
  namespaces::Machine machine(world, Node::kDirectory, nullptr);
  salvage::GroupSurvey& group = survey.groups.at(salvage::kMainGroup);
  if (Status resumed = machine.resume_loaded(yield, group.log.base.index); !resumed) return resumed;
  if (Status opened = machine.open(yield); !opened) return opened;
  const auto pages = machine.capture(yield);
  if (!pages) return pages.error();
  for (std::uint64_t offset = 0; offset < (*pages)->bytes();) {
    const Result<Bytes> part = (*pages)->read(yield, offset, kVerifiedAtOnce);
    if (!part) return part.error();
    offset += part->size();
  }
  group.applied = machine.durable();
  return {};
}

}  // namespace

Status survey_controller(Yield& yield, World& world, salvage::Survey& survey) {
  return survey.note_damage(Node::kDirectory, read_namespaces(yield, world, survey));
}

}  // namespace plumbline::controller
