#pragma once

#include <istream>
#include <string>

#include "checker/formats/semantics.h"
#include "checker/history/reader.h"
#include "checker/history/result.h"

namespace plumbline::checker {

// One function per foreign format, each of which hands over operations as they were written; the
// semantics of the source are applied by whoever calls it (load.h). They note in `meta` what kind
// of history they found.
Status read_jepsen_edn(std::istream& in, const std::string& file, const Params& params,
                       const TakeOperation& take, Meta& meta);
Status read_jepsen_json(std::istream& in, const std::string& file, const Params& params,
                        const TakeOperation& take, Meta& meta);
// Lines of jepsen_log.h. Others are skipped, but there must be one.
Status read_jepsen_log(std::istream& in, const std::string& file, const Params& params,
                       const TakeOperation& take, Meta& meta);

}  // namespace plumbline::checker
