// plumbline list: all that a scenario file may name.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>

#include "checker/verdict/wrap.h"
#include "nodes/base/nearest.h"
#include "scenarios/cli/catalog.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/terminal.h"

namespace plumbline::cli {
namespace {

using Row = std::vector<std::string>;

std::string heading_of(const CatalogTable& table) {
  std::string heading = table.topic + (table.system.empty() ? "" : " of " + table.system);
  heading[0] = static_cast<char>(heading[0] - 'a' + 'A');
  return heading;
}

// The name and the meaning, and the other cells below them.
std::string catalog_text(const CatalogTable& table) {
  constexpr std::size_t kNameColumns = 24;
  std::string text = heading_of(table) + "\n";
  for (const Row& row : table.rows) {
    text += checker::wrapped(fmt::format("{:<{}} {}", row.front(), kNameColumns - 1, row.back()), 2,
                             kNameColumns);
    Row facts;
    for (std::size_t i = 1; i + 1 < row.size(); ++i) {
      if (!row[i].empty()) facts.push_back(table.columns[i] + ": " + row[i]);
    }
    if (!facts.empty())
      text += checker::wrapped(fmt::format("{}", fmt::join(facts, "; ")), 2 + kNameColumns);
  }
  return text;
}

std::string catalog_markdown(const CatalogTable& table) {
  std::string text =
      fmt::format("## {}\n\n| {} |\n|", heading_of(table), fmt::join(table.columns, " | "));
  for (std::size_t i = 0; i < table.columns.size(); ++i) text += "---|";
  for (Row row : table.rows) {
    row.front() = "`" + row.front() + "`";
    text += fmt::format("\n| {} |", fmt::join(row, " | "));
  }
  return text + "\n";
}

reports::Json catalog_json(const std::vector<CatalogTable>& tables) {
  reports::Json json = reports::Json::object();
  for (const CatalogTable& table : tables) {
    for (const Row& row : table.rows) {
      reports::Json one = {{"name", row.front()}};
      if (!table.system.empty()) one["system"] = table.system;
      for (std::size_t i = 1; i < row.size(); ++i) one[table.columns[i]] = row[i];
      json[table.topic].push_back(std::move(one));
    }
  }
  return json;
}

// A word is a topic or a system. Several words of one sort are alternatives.
Result<std::vector<CatalogTable>> choose_tables(const Program& program, const Row& words) {
  Row known = {"systems", "workloads", "options", "faults", "fields"};
  Row topics;
  Row systems;
  for (const std::string& word : words)
    (std::ranges::count(known, word) != 0 ? topics : systems).push_back(word);
  for (const scenarios::System& system : program.systems.all()) known.push_back(system.name);
  for (const std::string& word : systems) {
    if (std::ranges::count(known, word) != 0) continue;
    const std::string nearest = nearest_name(word, known);
    return Error{Errc::kInvalid,
                 "cannot list " + word + "; " +
                     (nearest.empty() ? fmt::format("name some of: {}", fmt::join(known, ", "))
                                      : "did you mean " + nearest + "?")};
  }
  std::vector<CatalogTable> tables = make_catalog(program.systems);
  std::erase_if(tables, [&](const CatalogTable& table) {
    if (!topics.empty() && std::ranges::count(topics, table.topic) == 0) return true;
    if (table.system.empty()) return topics.empty() && !systems.empty();
    return !systems.empty() && std::ranges::count(systems, table.system) == 0;
  });
  return tables;
}

Exit run_list(const Program& program, const Row& words, const std::string& format) {
  const auto tables = choose_tables(program, words);
  if (!tables) return fail_with(Exit::kUsage, tables.error().detail);
  if (format == "json") {
    print_json(catalog_json(*tables));
  } else if (format == "schema") {
    print_json_text(make_schema(program.systems));
  } else {
    Row parts;
    for (const CatalogTable& table : *tables)
      parts.push_back(format == "markdown" ? catalog_markdown(table) : catalog_text(table));
    print_text("%s", fmt::to_string(fmt::join(parts, "\n")).c_str());
  }
  return Exit::kPassed;
}

}  // namespace

void add_list(CLI::App& app, Program& program) {
  auto words = std::make_shared<Row>();
  auto format = std::make_shared<std::string>();
  CLI::App* command = app.add_subcommand(
      "list", "List the systems, workloads, options, faults and fields that a scenario may name");
  command->add_option("WHAT", *words,
                      "systems, workloads, options, faults, fields, or a system (default: all)");
  command->add_option("--format", *format, "text, json, markdown, or schema for an editor")
      ->check(CLI::IsMember({"text", "json", "markdown", "schema"}));
  command->callback(
      [words, format, &program] { program.exit = run_list(program, *words, *format); });
}

}  // namespace plumbline::cli
