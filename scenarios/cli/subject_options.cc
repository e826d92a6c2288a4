#include "scenarios/cli/subject_options.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "scenarios/spec/subject.h"
#include "scenarios/subjects/compose/config.h"

namespace plumbline::cli {
namespace {

using scenarios::Subject;

// An option of `sim` that only some subjects take.
struct SubjectOption {
  const char* name;
  const char* refusal = "requires --bin, or --server without a SCENARIO";
  bool replaces_scenario = true;
};

constexpr SubjectOption kSubjectOptions[] = {
    {"--workload"},
    {"--nodes"},
    {"--time"},
    {"--rate"},
    {"--clients"},
    {"--keys"},
    {"--faults"},
    {"--fault-interval"},
    {"--fault-length", "requires a Compose file, or --server without a SCENARIO"},
    {"--level", "requires --bin or --server", false},
    {"--file-system", "requires --server or --launch", false}};

const Subject& named_subject(const CLI::App& sim, const std::vector<std::string>& words) {
  using namespace scenarios;
  for (const Subject* one :
       {&kMaelstromSubject, &kScriptSubject, &kLaunchSubject, &kCommandSubject}) {
    if (sim.count(one->option) > 0) return *one;
  }
  return std::ranges::any_of(words, compose::is_compose_file) ? kComposeSubject : kStoreSubject;
}

}  // namespace

Program::MakeSuite add_subject_options(CLI::App& sim, const Program& program) {
  const Program::MakeSuite bin = add_bin_options(sim);
  const Program::MakeSuite server = add_server_options(sim, program);
  const std::map<const Subject*, Program::MakeSuite> makers = {
      {&scenarios::kStoreSubject, [](const auto&) { return Suite(); }},
      {&scenarios::kMaelstromSubject, bin},
      {&scenarios::kScriptSubject, server},
      {&scenarios::kLaunchSubject, server},
      {&scenarios::kComposeSubject, server},
      {&scenarios::kCommandSubject, add_run_option(sim)}};
  return [&sim, makers](const std::vector<std::string>& words) -> Result<Suite> {
    const Subject& subject = named_subject(sim, words);
    const bool has_files = subject.takes_scenario_files && !words.empty();
    for (const auto& [name, refusal, replaces_scenario] : kSubjectOptions) {
      if (sim.count(name) == 0 || (subject.takes(name) && !(has_files && replaces_scenario)))
        continue;
      return Error{Errc::kInvalid,
                   name + std::string(" ") + (subject.refusal ? subject.refusal : refusal)};
    }
    return makers.at(&subject)(words);
  };
}

}  // namespace plumbline::cli
