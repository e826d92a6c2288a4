#pragma once

#include <vector>

#include "checker/mvcc/journal.h"
#include "checker/mvcc/model.h"
#include "checker/mvcc/options.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker::mvcc {

// What the guarantees of watches are judged by. Without a model, because the replay failed, each
// guarantee says what the responses of a watch alone can show.
struct WatchCase {
  const Journal& journal;
  const MvccModel* model = nullptr;  // The store after the last revision known, with its past.
  const MvccOptions& options;
};

// One report for each guarantee, by the name that etcd gives it where it has one.
std::vector<Report> check_watches(const WatchCase& watches);

}  // namespace plumbline::checker::mvcc
