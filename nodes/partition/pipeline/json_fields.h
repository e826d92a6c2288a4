#pragma once

#include <optional>
#include <string>

#include "nodes/base/bytes.h"

namespace plumbline::pipeline {

// Sets a member of a JSON object to a text, or removes it if there is no text. All other members
// keep their bytes, so that no number is rounded. Nothing if `object` is no JSON object.
std::optional<Bytes> with_field(BytesView object, const std::string& name,
                                const std::optional<std::string>& text);

}  // namespace plumbline::pipeline
