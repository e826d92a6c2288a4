#pragma once

#include <string>

#include "reports/diagram/diagram.h"

namespace plumbline::reports {

// What the diagram shows, as HTML that needs no script.

// The faults that began before the failure, with the messages that each of them touched. Faults
// that had ended count too, because a late message or a lost write does its harm afterwards.
std::string faults_before_failure(const Diagram& diagram, const RunFiles& run);

// Folded sections for the nodes' states, for the log lines, and for the messages that were lost,
// delayed or repeated. A section without rows is left out.
std::string diagram_tables(const Diagram& diagram);

}  // namespace plumbline::reports
