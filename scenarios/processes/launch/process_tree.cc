#include "scenarios/processes/launch/process_tree.h"

#include <csignal>

namespace plumbline::harness {

Result<std::unique_ptr<ProcessTree>> ProcessTree::start(ChildOptions options) {
  auto tree = std::make_unique<ProcessTree>();
  if (options.namespaces < 0) {
    if (auto own = Namespaces::open(Namespaces::Network::kShared))
      tree->namespaces = std::move(*own);
  }
  if (tree->namespaces) options.namespaces = tree->namespaces->descriptor();
  auto root = ChildProcess::start(options);
  if (!root) return root.error();
  tree->root = std::move(*root);
  return tree;
}

void ProcessTree::signal(int number) const {
  if (namespaces) return namespaces->signal_all(number);
  ::kill(-root->id(), number);
}

Status run_offline(const std::string& script) {
  const auto trial = Namespaces::open(Namespaces::Network::kOwn);
  return run_script(script, trial ? (*trial)->descriptor() : -1);
}

}  // namespace plumbline::harness
