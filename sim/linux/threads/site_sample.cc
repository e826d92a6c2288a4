#include "sim/linux/threads/site_sample.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/linux/debug/symbols/mapped_file.h"

namespace plumbline::supervisor {
namespace {

// What costs as much as a step.
constexpr std::int64_t kDecodedBytesOfStep = 4'096;
constexpr std::int64_t kArmedSitesOfStep = 4;
constexpr std::int64_t kStepsOfMappings = 8;
// Neighbours share their pages, each of which the kernel has to copy.
constexpr std::size_t kFunctionsInRow = 8;

std::string_view name_of_module(std::string_view path) { return path.substr(path.rfind('/') + 1); }

// A mapping of code, with the bytes of its file.
struct Module {
  const symbols::Sites& sites() const {
    static std::map<std::uint64_t, symbols::Sites> known;
    return known.try_emplace(version, file.bytes()).first->second;
  }
  // Nothing if the site lies in another mapping of the file.
  std::optional<Word> address_of(const symbols::Site& site) const {
    const Word within = site.offset - code->offset;
    return within < code->end - code->start ? std::optional(code->start + within) : std::nullopt;
  }
  Word word_of(const symbols::Site& site) const {
    Word word = 0;
    file.bytes().copy(reinterpret_cast<char*>(&word), sizeof word,
                      site.offset / sizeof word * sizeof word);
    return word;
  }

  const Mapping* code;
  std::uint64_t version;
  symbols::MappedFile file;
};

bool is_own_code(const Mapping& code) {
  return code.has_right('x') && code.has_right('p') && code.has_file() &&
         !symbols::is_runtime_module(name_of_module(code.name)) &&
         !symbols::is_build_tool(code.name);
}

std::optional<Module> open_module(const Mapping& code) {
  const std::optional<std::uint64_t> version = version_of_file(code.name);
  if (!version) return std::nullopt;
  Module module{&code, *version, symbols::MappedFile(code.name)};
  return module.file.bytes().empty() ? std::nullopt : std::optional(std::move(module));
}

struct Sample {
  Wave wave;
  std::uint64_t code_bytes = 0;  // of all modules
};

// Returns its cost, in decoded bytes.
std::int64_t arm_function(Thread& thread, const Sample& sample, const Module& module,
                          const symbols::Sites::Function& function) {
  auto cost = static_cast<std::int64_t>(function.size);
  for (const symbols::Site& site : module.sites().find(module.file.bytes(), function)) {
    const std::optional<Word> address = module.address_of(site);
    if (!address || !sample.wave.has(site.kind, *address, sample.code_bytes)) continue;
    thread.breakpoints->arm(thread, *address, {module.word_of(site), site.kind, sample.wave});
    cost += kDecodedBytesOfStep / kArmedSitesOfStep;
  }
  return cost;
}

// Returns the steps that it has spent.
std::int64_t arm_module(Thread& thread, const Sample& sample, const Module& module,
                        std::int64_t steps) {
  constexpr std::uint64_t kPrime = 2'147'483'647;  // so that each row comes once
  const auto functions = module.sites().functions();
  const std::size_t rows = (functions.size() + kFunctionsInRow - 1) / kFunctionsInRow;
  std::int64_t cost = 0;
  for (std::size_t i = 0; i < rows && cost < steps * kDecodedBytesOfStep; ++i) {
    const std::size_t first =
        (sample.wave.draw("first row", rows) + i * kPrime) % rows * kFunctionsInRow;
    for (std::size_t at = first; at < std::min(first + kFunctionsInRow, functions.size()); ++at)
      cost += arm_function(thread, sample, module, functions[at]);
  }
  return cost / kDecodedBytesOfStep;
}

}  // namespace

void arm_sample(Program& program, Thread& thread, SitePlan& plan) {
  Breakpoints& breakpoints = *thread.breakpoints;
  const std::int64_t threads = thread.breakpoints.use_count();
  const bool is_threaded = threads > 1;
  const bool has_sample =
      breakpoints.wave == plan.wave().key() && (breakpoints.threads > 1 || !is_threaded);
  // A runtime generates its first code while it starts its threads.
  if ((has_sample && threads < 2 * breakpoints.threads) || plan.steps_left() <= 0) return;
  breakpoints.wave = plan.wave().key();
  breakpoints.threads = threads;
  breakpoints.mappings = read_mappings(thread.tid());
  std::erase_if(breakpoints.mappings, [&](const Mapping& one) {
    return one.start + kPageBytes - thread.vdso <= 2 * kPageBytes;  // the clock is ours
  });
  plan.charge(kStepsOfMappings);
  breakpoints.generated.take_from(breakpoints.mappings);
  const auto is_shared = [](const auto& one) { return one.has_right('s') && one.has_right('w'); };
  if (has_sample || (!is_threaded && std::ranges::none_of(breakpoints.mappings, is_shared))) return;
  program.children.do_aside([&] {
    std::vector<Module> modules;
    for (const Mapping& code : breakpoints.mappings | std::views::filter(is_own_code)) {
      if (std::optional<Module> one = open_module(code)) modules.push_back(std::move(*one));
    }
    // What a small module leaves of its share goes to the larger ones.
    std::ranges::stable_sort(modules, {}, [](const auto& one) { return one.sites().code_bytes(); });
    Sample sample{plan.wave()};
    for (const Module& module : modules) sample.code_bytes += module.sites().code_bytes();
    std::int64_t steps = plan.steps_left() / 3;
    for (std::int64_t left = std::ssize(modules); const Module& module : modules) {
      const std::int64_t spent = arm_module(thread, sample, module, steps / left--);
      steps -= spent;
      plan.charge(spent);
    }
  });
}

void arm_spins(Program& program, Thread& thread) {
  const std::vector<Mapping> mappings = read_mappings(thread.tid());
  const auto code = std::ranges::find_if(mappings, [](auto& one) { return one.has_right('x'); });
  const std::optional<Module> module = code != mappings.end() ? open_module(*code) : std::nullopt;
  if (!module || !symbols::is_program_in_go(module->file.bytes())) return;
  thread.breakpoints->is_of_go = true;
  program.children.do_aside([&] {
    for (const symbols::Site& site : module->sites().spins()) {
      if (const std::optional<Word> address = module->address_of(site))
        thread.breakpoints->arm(thread, *address, {module->word_of(site), site.kind});
    }
  });
}

std::string name_place(const Thread& thread) {
  const Word address = thread.registers().rip;
  std::vector<Mapping>& mappings = thread.breakpoints->mappings;
  const auto has_it = [&](const Mapping& one) { return address - one.start < one.end - one.start; };
  if (std::ranges::none_of(mappings, has_it)) mappings = read_mappings(thread.tid());
  const auto code = std::ranges::find_if(mappings, has_it);
  if (code == mappings.end() || !code->has_file()) return fmt::format("{:#x}", address);
  // Only an executable with fixed addresses lies in the first 4 GiB.
  const Word start = std::ranges::find(mappings, code->name, &Mapping::name)->start;
  return fmt::format("{}+{:#x}", name_of_module(code->name),
                     start >> 32 == 0 ? address : address - start);
}

}  // namespace plumbline::supervisor
