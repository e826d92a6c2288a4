#include "scenarios/subjects/maelstrom/fingerprint.h"

#include "sim/linux/inputs/folder_view.h"
#include "sim/simulated_code.h"

namespace plumbline::programs {

inputs::Inputs inputs_at(const scenarios::ProgramSpec& program,
                         const std::set<std::string>& paths) {
  const sim::OutsideScope outside;
  const inputs::FolderView view = inputs::view_of(program.folder, program.shown_as);
  inputs::Inputs inputs;
  for (const std::string& shown : paths) {
    const std::string path = view.real_path(shown);
    inputs[path] = inputs::hash_input(path);
  }
  return inputs::named_from(program.folder, inputs);
}

}  // namespace plumbline::programs
