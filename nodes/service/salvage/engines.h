#pragma once

#include <string>

#include "nodes/service/salvage/survey.h"

namespace plumbline::salvage {

// Reads the whole storage engine of the survey's kind of store, if that has one, and adds what it
// has applied or how it is damaged. REQUIRES: the survey has the logs and snapshots.
Status survey_engine(Yield& yield, World& world, Survey& survey);

log::SnapshotStore snapshots_of(World& world, const directory::Owner& owner, GroupId group);
// What has failed. The advice after it is meant for a node that halts.
std::string without_advice(const Error& error);

}  // namespace plumbline::salvage
