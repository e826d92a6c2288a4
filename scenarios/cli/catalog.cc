#include "scenarios/cli/catalog.h"

#include <algorithm>
#include <utility>

#include "nodes/base/json/json.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/json_text.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/system/own_system.h"

namespace plumbline::cli {
namespace {

using scenarios::System;
using Ordered = scenarios::Json;

// A name has its unit as one of its words: "drift_ppm_max".
std::string unit_in(const std::string& name) {
  constexpr std::pair<const char*, const char*> kUnits[] = {
      {"_kib_per_second_", "KiB/s"}, {"_ms_", "ms"},     {"_us_", "µs"},
      {"_ppm_", "per million"},      {"_kib_", "KiB"},   {"_bytes_", "bytes"},
      {"_percent_", "percent"},      {"_seconds_", "s"}, {"_timeouts_", "election timeouts"}};
  for (const auto& [word, unit] : kUnits) {
    if ((name + "_").find(word) != std::string::npos) return unit;
  }
  return "";
}

std::string span_text(std::int64_t low, std::int64_t high) {
  return std::to_string(low) + (low == high ? "" : " to " + std::to_string(high));
}

Ordered range_json(scenarios::Range range) {
  return range.low == range.high ? Ordered(range.low) : Ordered{range.low, range.high};
}

void add_system_tables(const System& system, std::vector<CatalogTable>& tables) {
  CatalogTable workloads{"workloads", system.name, {"workload", "meaning"}};
  for (const scenarios::Workload& one : system.workloads)
    workloads.rows.push_back({one.name, one.description});
  CatalogTable options{"options", system.name, {"option", "default", "allowed", "unit", "meaning"}};
  for (const scenarios::Option& one : system.options) {
    options.rows.push_back({one.name, span_text(one.value.low, one.value.high),
                            span_text(one.allowed.low, one.allowed.high), unit_in(one.name),
                            one.description});
  }
  tables.push_back(std::move(workloads));
  if (!options.rows.empty()) tables.push_back(std::move(options));
}

// By default, the swarm of a user's system draws fewer kinds than that of a store.
CatalogTable fault_table(const System& system) {
  const std::vector<scenarios::FaultKind> ordinary = scenarios::ordinary_faults(system);
  CatalogTable table{"faults", "", {"fault", "family", "drawn", "amount", "unit", "meaning"}};
  std::vector<scenarios::FaultShape> shapes(scenarios::fault_shapes().begin(),
                                            scenarios::fault_shapes().end());
  std::ranges::stable_sort(shapes, {}, &scenarios::FaultShape::family);
  for (const scenarios::FaultShape& shape : shapes) {
    const bool is_drawn = system.make_cluster ? scenarios::is_drawn_unnamed(shape.kind)
                                              : std::ranges::count(ordinary, shape.kind) != 0;
    const char* const unnamed =
        scenarios::is_simulated(shape.kind) ? "if named" : "only for servers";
    table.rows.push_back({shape.name, name_of(shape.family), is_drawn ? "by default" : unnamed,
                          shape.amount_low == shape.amount_high
                              ? ""
                              : span_text(shape.amount_low, shape.amount_high),
                          shape.amount, shape.sentence});
  }
  return table;
}

std::string default_text(const Ordered& field) {
  const Ordered value = field.value("default", Ordered());
  if (value.is_array())
    return span_text(value[0].get<std::int64_t>(), value[1].get<std::int64_t>());
  return value.is_null() ? "" : value.is_string() ? value.get<std::string>() : value.dump();
}

CatalogTable field_table() {
  CatalogTable table{"fields", "", {"field", "default", "unit", "meaning"}};
  const Ordered schema = parse_json_text<Ordered>(scenarios::scenario_schema());
  std::vector<std::pair<std::string, const Ordered*>> objects = {{"", &schema}};
  for (std::size_t i = 0; i < objects.size(); ++i) {
    const auto [prefix, object] = objects[i];
    const Ordered required = object->value("required", Ordered::array());
    for (const auto& [name, field] : object->at("properties").items()) {
      const bool is_list = field.contains("items");
      const Ordered& inner = is_list ? field.at("items") : field;
      if (inner.contains("properties"))
        objects.emplace_back(prefix + name + (is_list ? "[]." : "."), &inner);
      const bool is_required = std::count(required.begin(), required.end(), name) != 0;
      table.rows.push_back({prefix + name, is_required ? "required" : default_text(field),
                            unit_in(name), field.value("description", "")});
    }
  }
  return table;
}

Ordered schema_of_system(const System& system) {
  Ordered kinds = Ordered::array();
  for (const scenarios::Workload& one : system.workloads)
    kinds.push_back({{"const", one.name}, {"description", one.description}});
  Ordered options = Ordered::object();
  for (const scenarios::Option& one : system.options) {
    // The first two bounds apply to a number, the others to a range.
    options[one.name] = {{"description", one.description},
                         {"default", range_json(one.value)},
                         {"minimum", one.allowed.low},
                         {"maximum", one.allowed.high},
                         {"items", {{"minimum", one.allowed.low}, {"maximum", one.allowed.high}}}};
  }
  Ordered properties;
  properties["options"] = {{"additionalProperties", false}, {"properties", std::move(options)}};
  properties["workloads"]["items"]["properties"]["kind"]["oneOf"] = std::move(kinds);
  return {{"properties", std::move(properties)}};
}

}  // namespace

std::vector<CatalogTable> make_catalog(const scenarios::Systems& systems) {
  std::vector<CatalogTable> tables = {{"systems", "", {"system", "meaning"}}};
  for (const System& system : systems.all()) {
    tables.front().rows.push_back({system.name, system.description});
    add_system_tables(system, tables);
  }
  tables.push_back(fault_table(systems.first()));
  tables.push_back(field_table());
  return tables;
}

std::string make_schema(const scenarios::Systems& systems) {
  Ordered schema = parse_json_text<Ordered>(scenarios::scenario_schema());
  for (const System& system : systems.all()) {
    schema["properties"]["system"]["enum"].push_back(system.name);
    Ordered condition;
    condition["properties"]["system"]["const"] = system.name;
    // A scenario that names no system is about the first.
    if (&system != &systems.first()) condition["required"] = Ordered::array({"system"});
    schema["allOf"].push_back({{"if", std::move(condition)}, {"then", schema_of_system(system)}});
  }
  return scenarios::pretty(schema);
}

}  // namespace plumbline::cli
