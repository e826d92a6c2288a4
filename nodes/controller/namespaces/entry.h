#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::namespaces {

// The numbers stand in the log.
enum class Type : std::uint8_t { kString = 0, kInt = 1, kDouble = 2, kBool = 3, kBytes = 4 };

// "string", "int", "double", "bool" or "bytes".
const char* name_of(Type type);
std::optional<Type> type_of(std::string_view name);

struct Value {
  Type type = Type::kString;
  // kBytes: any bytes. Other types: the text that the client has sent, such as "-12" or "true".
  Bytes data;

  friend bool operator==(const Value&, const Value&) = default;
};

// Why `data` is no value of its type, for people. None: it is one.
std::optional<std::string> problem_of(const Value& value);

// As JSON shows it: bytes are Base64.
std::string text_of(const Value& value);

// A key with its value.
struct Entry {
  std::string key;
  Value value;
  Revision revision;            // that has written it
  std::int64_t updated_at = 0;  // seconds since 1970; for one key it never decreases
  Duration ttl;                 // as it was written; zero: the key does not expire
  Duration expires_at;          // on the clock of the log; zero likewise
};

// A change of one key. None: the key is deleted.
struct Write {
  std::string key;
  std::optional<Value> value;

  friend bool operator==(const Write&, const Write&) = default;
};

// What one command has changed: at least one key, each once, in the order of keys. All of it
// becomes visible together, and no other commit has this revision.
struct Commit {
  Revision revision;
  std::string space;  // the namespace
  std::vector<Write> writes;
};

}  // namespace plumbline::namespaces
