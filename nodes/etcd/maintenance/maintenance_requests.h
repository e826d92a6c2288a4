#pragma once

#include <optional>

#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/requests.h"
#include "nodes/machine/answer.h"

// The commands of maintenance. Machine::maintain() executes them.
//
//   kAlarm     raises or clears an alarm
//   kSweep     removes some records that a compaction has made unreadable
//   kCompare   has each member hash its state at this entry
//   kRestored  begins a new identity; see first_command.h
namespace plumbline::etcd {

bool is_about_maintenance(Method method);
Review review_maintenance_request(const Request& request);

// Where the next sweep begins. Nothing: all is removed.
std::optional<mvcc::Position> rest_of_sweep(const machine::Answer& answer);

}  // namespace plumbline::etcd
