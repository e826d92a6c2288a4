#pragma once

#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/ring/message.h"

// The formats of network/ring. A decoder returns nothing for bytes of another format.
namespace plumbline::ring {

Bytes encode(const Entry& entry);
Bytes encode(const hash_ring::Record& record);
Bytes encode(const State& state);
Bytes encode(const Message& message);
std::optional<Entry> decode_entry(BytesView bytes);
std::optional<hash_ring::Record> decode_record(BytesView bytes);
std::optional<State> decode_state(BytesView bytes);
std::optional<Message> decode_message(BytesView bytes);

// The rows of a Storage. Copies are in the order of the ring, so that a range is one scan.
inline constexpr const char* kCopiesBegin = "c";
inline constexpr const char* kCopiesEnd = "d";
inline constexpr const char* kHintsBegin = "h";
inline constexpr const char* kHintsEnd = "i";
inline constexpr const char* kRestoredRow = "r";  // see backup.h
inline constexpr const char* kStateRow = "s";
inline constexpr const char* kWritesRow = "w";  // hash_ring::Moment::writes, in decimal digits

Bytes row_of(const hash_ring::Position& position, BytesView key);
// REQUIRES: row_of() has made the row.
hash_ring::Position position_in(BytesView row);

}  // namespace plumbline::ring
