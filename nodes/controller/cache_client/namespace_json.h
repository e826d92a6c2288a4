#pragma once

#include <optional>
#include <string>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/controller/cache/change.h"

// The JSON of the controller, as its clients need it.
namespace plumbline::client {

// One item of a batch.
struct KeyWrite {
  std::string key;
  std::optional<cache::Value> value;  // none: deletes the key
  std::optional<std::int64_t> ttl_ms;
  // Conditions. The revision 0 requires that the key is absent.
  std::optional<Revision> if_revision;
  std::optional<std::string> if_text;
};

// The body of a batch. None if a text is not UTF-8.
std::optional<Bytes> batch_to_json(const std::vector<KeyWrite>& writes);
// One key, from an event or an answer. Its revision is zero if the message has none.
std::optional<cache::Change> change_from_json(BytesView text);
std::optional<Revision> revision_from_json(BytesView text);
std::optional<std::string> session_from_json(BytesView text);

// For values that are JSON themselves.
bool is_json(BytesView text);
std::optional<Bytes> array_to_json(const std::vector<std::string>& texts);
std::optional<std::vector<std::string>> array_from_json(BytesView text);

}  // namespace plumbline::client
