#pragma once

#include <string>

#include "scenarios/workload/workload.h"

// With the option `tokens`, each client of a workload has a token with drawn rights. That needs the
// audit of the workload `api`; without it, all clients use the administrator's token.
namespace plumbline::scenarios {

// Both are empty if the store needs no token.
std::string admin_secret(const Scenario& scenario);
std::string own_secret(const ClientContext& context);

// Starts a task that creates the client's token, and replaces it from time to time. The token can
// always read `space`. It may lack the right to write until the faults are over.
void manage_own_token(const ClientContext& context, const std::string& space);

}  // namespace plumbline::scenarios
