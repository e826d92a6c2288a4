#include "sim/linux/machine/environment.h"

#include "sim/linux/inputs/variables.h"

namespace plumbline::supervisor {

std::vector<std::string> fixed_variables() {
  return {"LANG=C.UTF-8", "TZ=UTC0",
          // These runtimes would otherwise try to write files.
          "PYTHONDONTWRITEBYTECODE=1", "JAVA_TOOL_OPTIONS=-XX:-UsePerfData",
          "DOTNET_EnableDiagnostics=0",
          // A host of .NET would otherwise visit each folder below its own, also those of results.
          "DOTNET_hostBuilder__reloadConfigOnChange=false",
          // These would otherwise spin for a thread that cannot run meanwhile.
          "OMP_WAIT_POLICY=passive", "OPENBLAS_THREAD_TIMEOUT=4",
          "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0"};
}

std::vector<std::string> program_environment() {
  std::vector<std::string> given;
  std::vector<std::string> inherited;
  for (const std::string& one : inputs::variables_of_shell()) {
    if (one.starts_with(kNodeVariablePrefix))
      given.push_back(one.substr(kNodeVariablePrefix.size()));
    if (inputs::locates_runtime(inputs::name_of_variable(one))) inherited.push_back(one);
  }
  return given.empty() ? inputs::overridden(fixed_variables(), inherited) : given;
}

}  // namespace plumbline::supervisor
