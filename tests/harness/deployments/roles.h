// The services and test commands of the applications. README.md lists the bugs.
#pragma once

#include "tests/harness/deployments/plumbing.h"

namespace deployments {

inline bool is_application(const char* name) { return variable("APPLICATION") == name; }
inline bool has_bug(const char* name) { return is_application(name) && variable("FIXED").empty(); }

void run_database();
void run_api();
void run_worker();

void place_orders();
void check_orders();

}  // namespace deployments
