#pragma once

#include <boost/pfr/core.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "nodes/base/assert.h"
#include "nodes/base/little_endian.h"
#include "sim/linux/protocol/host_protocol.h"

// Turns structs with named fields into notes, and back. Both ends are the same executable, so the
// encoding needs no version. A field is a plain value, a string, an optional, a vector, or such a
// struct. Equal structs give equal bytes, so that a hash of the bytes can stand for them.
namespace plumbline::supervisor {

// Without padding, whose bytes are arbitrary.
template <class Field>
concept PlainField = std::is_scalar_v<Field> || std::has_unique_object_representations_v<Field>;
template <class Field>
concept OptionalField = requires(Field field) { field.has_value(); };

template <class Field>
void append_field(std::string& bytes, const Field& field) {
  if constexpr (PlainField<Field>) {
    append_number(bytes, field);
  } else if constexpr (std::is_same_v<Field, std::string>) {
    append_number(bytes, field.size());
    bytes += field;
  } else if constexpr (OptionalField<Field>) {
    append_number(bytes, field.has_value());
    if (field) append_field(bytes, *field);
  } else if constexpr (std::is_aggregate_v<Field>) {
    boost::pfr::for_each_field(field, [&](const auto& one) { append_field(bytes, one); });
  } else {
    append_number(bytes, field.size());
    for (const auto& one : field) append_field(bytes, one);
  }
}

inline std::string_view take_prefix(std::string_view& rest, std::size_t size) {
  PLUMB_ASSERT(size <= rest.size(), "a note ends within a field");
  return std::exchange(rest, rest.substr(size)).substr(0, size);
}

template <class Field>
Field take_field(std::string_view& rest) {
  Field field{};
  if constexpr (PlainField<Field>) {
    field = load<Field>(take_prefix(rest, sizeof field).data());
  } else if constexpr (std::is_same_v<Field, std::string>) {
    field = take_prefix(rest, take_field<std::size_t>(rest));
  } else if constexpr (OptionalField<Field>) {
    if (take_field<bool>(rest)) field = take_field<typename Field::value_type>(rest);
  } else if constexpr (std::is_aggregate_v<Field>) {
    boost::pfr::for_each_field(field, [&]<class One>(One& one) { one = take_field<One>(rest); });
  } else {
    field.resize(take_field<std::size_t>(rest));
    for (auto& one : field) one = take_field<typename Field::value_type>(rest);
  }
  return field;
}

// The notes of one topic that go in one direction. Note::verb is the index in `Kinds`.
template <Note::Topic kTopic, class... Kinds>
struct Vocabulary {
  using Any = std::variant<Kinds...>;

  template <class Kind>
  static Note encode(const Kind& fields) {
    Note note{.topic = kTopic, .verb = verb_of<Kind>()};
    append_field(note.bytes, fields);
    return note;
  }

  // REQUIRES: encode() has made the note.
  static Any decode(const Note& note) {
    PLUMB_ASSERT(note.topic == kTopic && note.verb < sizeof...(Kinds), "a note of another topic");
    constexpr std::array kReaders = {
        +[](std::string_view rest) { return Any(take_field<Kinds>(rest)); }...};
    return kReaders[note.verb](note.bytes);
  }

  // REQUIRES: holds<Kind>(note).
  template <class Kind>
  static Kind decode_as(const Note& note) {
    PLUMB_ASSERT(holds<Kind>(note), "a note of another kind");
    std::string_view rest = note.bytes;
    return take_field<Kind>(rest);
  }

  template <class Kind>
  static bool holds(const Note& note) {
    return note.topic == kTopic && note.verb == verb_of<Kind>();
  }

 private:
  template <class Kind>
  static constexpr std::uint8_t verb_of() {
    static_assert((std::is_same_v<Kind, Kinds> || ...), "this note does not go in this direction");
    constexpr std::array kMatches = {std::is_same_v<Kind, Kinds>...};
    std::uint8_t verb = 0;
    while (!kMatches[verb]) ++verb;
    return verb;
  }
};

}  // namespace plumbline::supervisor
