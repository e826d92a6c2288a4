// plumbline explain: what a word of a verdict or a report means.

#include <algorithm>
#include <deque>
#include <sstream>

#include "checker/explain/glossary.h"
#include "checker/verdict/wrap.h"
#include "nodes/base/nearest.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/run_words.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/nemesis/registry.h"
#include "scenarios/run/run_result.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::cli {
namespace {

reports::Json entry_json(const checker::GlossaryEntry& entry) {
  return {{"name", entry.name},
          {"aliases", checker::names_in(entry.aliases)},
          {"subject", checker::heading_of(entry.subject)},
          {"line", entry.line},
          {"text", entry.text},
          {"example", entry.example},
          {"rules_out", entry.rules_out},
          {"see_also", checker::names_in(entry.see_also)}};
}

// The checkers' glossary, and the words of this program's runs, faults and systems.
class Dictionary {
 public:
  explicit Dictionary(const Program& program) : own_(run_words()) {
    const std::vector<checker::GlossaryEntry> properties = store_properties();
    own_.insert(own_.end(), properties.begin(), properties.end());
    listed_ = own_.size();
    for (const scenarios::FaultShape& shape : scenarios::fault_shapes()) {
      add(shape.name, "a kind of fault",
          std::string(shape.sentence) +
              (*shape.amount == '\0' ? "" : " Its amount: " + std::string(shape.amount) + ".") +
              " If it has no effect: " + scenarios::advice_for_effect(shape.kind) + ".");
    }
    for (const scenarios::System& system : program.systems.all()) {
      add(system.name, "a system under test", system.description);
      for (const scenarios::Invariant& invariant : system.invariants) {
        add(invariant.name, "an invariant of " + system.name,
            "The simulator checks it after each event. The verdict has the sentence that it gave.");
      }
    }
  }

  std::span<const checker::GlossaryEntry> listed() const { return {own_.data(), listed_}; }

  // A word may have several meanings, and an identity has several words.
  std::vector<const checker::GlossaryEntry*> find(const std::string& topic) const {
    std::vector<const checker::GlossaryEntry*> found;
    std::istringstream parts(topic);
    for (std::string part; std::getline(parts, part, '/');) {
      if (const auto* entry = checker::glossary_entry(part)) found.push_back(entry);
      const bool has_number =
          part.size() > 1 && part[0] == 'I' && std::isdigit(part[1] & 0xff) != 0;
      if (has_number) part.resize(std::min(part.size(), part.find_first_of(" -")));
      for (const checker::GlossaryEntry& entry : own_) {
        if (checker::is_named(entry, part)) found.push_back(&entry);
      }
    }
    return found;
  }

  std::string nearest(const std::string& topic) const {
    std::vector<std::string> names;
    for (const checker::GlossaryEntry& entry : own_) names.emplace_back(entry.name);
    return nearest_name(topic, names);
  }

 private:
  void add(std::string name, std::string line, std::string text) {
    own_.push_back({.name = texts_.emplace_back(std::move(name)),
                    .line = texts_.emplace_back(std::move(line)),
                    .text = texts_.emplace_back(std::move(text))});
  }

  std::vector<checker::GlossaryEntry> own_;
  std::size_t listed_ = 0;  // the command `list` has the others
  std::deque<std::string> texts_;
};

void list_topics(const Dictionary& dictionary, bool is_json) {
  if (is_json) {
    reports::Json topics = reports::Json::array();
    for (const checker::GlossaryEntry& entry : checker::glossary())
      topics.push_back(entry_json(entry));
    for (const checker::GlossaryEntry& entry : dictionary.listed())
      topics.push_back(entry_json(entry));
    return print_json({{"topics", topics}});
  }
  print_text("%s\nRuns, campaigns and properties of the stores\n",
             checker::list_of_topics().c_str());
  for (const checker::GlossaryEntry& entry : dictionary.listed()) {
    std::string line(entry.name);
    line.resize(std::max<std::size_t>(line.size() + 2, 20), ' ');
    print_text("%s", checker::wrapped(line.append(entry.line), 2, 20).c_str());
  }
}

Exit explain(const Program& program, const std::string& topic, bool is_json) {
  const Dictionary dictionary(program);
  if (topic.empty()) {
    list_topics(dictionary, is_json);
    return Exit::kPassed;
  }
  if (topic == "faults") {
    if (is_json) print_json({{"name", topic}, {"text", scenarios::describe_all()}});
    if (!is_json) print_text("%s", scenarios::describe_all().c_str());
    return Exit::kPassed;
  }
  const auto found = dictionary.find(topic);
  const auto text = checker::explain_text(topic);
  if (found.empty()) {
    const std::string nearest = dictionary.nearest(topic);
    const bool has_advice = text.problem().reason.find("did you mean") != std::string::npos;
    return fail_with(Exit::kUsage,
                     (has_advice || nearest.empty()
                          ? text.problem().reason
                          : "unknown topic \"" + topic + "\"; did you mean \"" + nearest + "\"?") +
                         "; " + program.systems.program() + " explain lists all topics");
  }
  if (is_json) print_json(entry_json(*found.front()));
  for (std::size_t i = 0; !is_json && i < found.size(); ++i) {
    const std::string one = i == 0 && text ? text.value() : checker::explain_entry(*found[i]);
    print_text("%s%s", i == 0 ? "" : "\n", one.c_str());
  }
  return Exit::kPassed;
}

}  // namespace

void add_explain(CLI::App& app, Program& program) {
  auto topic = std::make_shared<std::string>();
  CLI::App* command = app.add_subcommand("explain", "Explain a term of a verdict or a report");
  command->add_option(
      "TOPIC", *topic,
      "a term such as stale-read, an identity, or faults (default: list all topics)");
  auto format = std::make_shared<std::string>();
  add_format_option(*command, *format);
  command->callback(
      [topic, format, &program] { program.exit = explain(program, *topic, *format == "json"); });
}

}  // namespace plumbline::cli
