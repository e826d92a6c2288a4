#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/controller/namespaces/command.h"

// The JSON of requests and responses, as docs/stores/controller.md shows it.
namespace plumbline::controller {

// The bodies of requests. Errors: kInvalid with the reason for the client.
Result<namespaces::Item> put_from_json(BytesView text);
Result<namespaces::Item> delete_from_json(BytesView text);
Result<namespaces::Item> increment_from_json(BytesView text);
Result<namespaces::Item> restore_from_json(BytesView text);
Result<std::vector<namespaces::Item>> items_from_json(BytesView text);
Result<access::Token> token_from_json(BytesView text);
// The text has more members and elements than the largest batch, so parsing it takes much memory.
bool has_too_many_parts(BytesView text);

// With quotes.
Bytes quote(std::string_view text);
// Adds an element or a member to those in `list`.
void append_element(Bytes& list, BytesView element);
// The members "namespace" and "key".
Bytes names_of(std::string_view space, std::string_view key);
// The members "value" and "type", or only the type "deleted".
Bytes members_of(const namespaces::Value& value);
Bytes members_of(const std::optional<namespaces::Value>& value);
// A further member, with the comma before it.
template <class Number>
Bytes and_number(const char* name, Number number) {
  return ",\"" + Bytes(name) + "\":" + std::to_string(number);
}
// The data of an event "kv".
Bytes event_to_json(std::string_view space, const namespaces::Write& write, Revision revision);

}  // namespace plumbline::controller
