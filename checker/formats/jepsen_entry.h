#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "checker/history/value.h"

namespace plumbline::checker {

// Keywords of EDN begin with one, strings of JSON do not.
inline std::string_view without_colon(std::string_view name) {
  if (name.starts_with(':')) name.remove_prefix(1);
  return name;
}

// The members of an entry of a Jepsen history that mean something to us. The five from kRevision on
// are our own: what export_edn.h adds so that nothing is lost on the way there and back. The last
// two are Maelstrom's.
enum class EntryMember : std::uint8_t {
  kType,
  kFunction,
  kValue,
  kProcess,
  kTime,
  kIndex,
  kKey,
  kError,
  kRevision,
  kSession,
  kServer,
  kAnswer,
  kClient,
  kFinal,
  kSeekToBeginning,
};

inline constexpr std::array<std::string_view, 15> kMemberNames = {
    "type",   "f",      "value",  "process",  "time",
    "index",  "key",    "error",  "revision", "session",
    "server", "answer", "client", "final?",   "seek-to-beginning?"};

// One entry of a Jepsen history, an invocation or a completion, whatever it was written in. A
// keyword is text that begins with a colon, a map is a list of [key, value] in order of the keys,
// a number that is not an integer of 64 bits is text.
struct JepsenEntry {
  std::uint64_t line = 0;  // Where it begins.
  std::array<Value, kMemberNames.size()> members;
  std::uint32_t present = 0;

  bool has(EntryMember member) const { return (present >> index(member) & 1U) != 0; }
  const Value& operator[](EntryMember member) const { return members[index(member)]; }
  Value& operator[](EntryMember member) { return members[index(member)]; }

  // Keeps a member whose name means something to us. False if it is there already.
  bool put(std::string_view name, Value&& value) {
    const auto member = member_named(name);
    return !member || put(*member, std::move(value));
  }
  static std::optional<EntryMember> member_named(std::string_view name) {
    name = without_colon(name);
    for (std::size_t i = 0; i < kMemberNames.size(); ++i) {
      if (kMemberNames[i] == name) return static_cast<EntryMember>(i);
    }
    return std::nullopt;
  }
  bool put(EntryMember member, Value&& value) {
    if (has(member)) return false;
    present |= 1U << index(member);
    (*this)[member] = std::move(value);
    return true;
  }

  // What the nemesis did is no operation, and may be written in any way.
  bool is_nemesis() const {
    const Value& process = (*this)[EntryMember::kProcess];
    return process.is_string() && without_colon(process.text()) == "nemesis";
  }

 private:
  static std::size_t index(EntryMember member) { return static_cast<std::size_t>(member); }
};

}  // namespace plumbline::checker
