#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/machine/machine.h"
#include "nodes/machine/sessions.h"
#include "nodes/replica/codec.h"
#include "tests/nodes/machine/session_bytes.h"

namespace plumbline::replica::test {

// A state machine that is no map: it counts the bytes that clients append, to whatever key, and
// answers each command and each read with their number.
class Counter : public machine::Machine {
 public:
  std::optional<std::string> refusal(BytesView bytes) const override {
    const auto command = decode_command(bytes);
    const bool known = command && (command->kind == CommandKind::kAppend ||
                                   command->kind == CommandKind::kOpenSession);
    return known ? std::nullopt : std::optional<std::string>("a counter only takes appends");
  }
  Result<Answer> apply(Yield& /*yield*/, LogIndex index, BytesView bytes) override {
    if (const auto why = refusal(bytes)) return Error{Errc::kInvalid, *why};
    const Command command = *decode_command(bytes);
    const auto add = [&] { return answer(count_ += command.value.size()); };
    sessions_.expire(index);
    Answer made{.outcome = Outcome::kSessionUnknown};
    if (command.kind == CommandKind::kOpenSession) {
      made = {.session = sessions_.open(index, command.idle_entries)};
    } else if (!command.session) {
      made = add();
    } else {
      const machine::Attempt attempt{command.session, command.sequence, command.first_unfinished};
      made = sessions_.answer_once(index, attempt, add).value_or(made);
    }
    digest_ = combine(combine(digest_, index.value), count_);
    return made;
  }
  void read(BytesView /*request*/, Answered done) override { done(answer(count_)); }
  Revision revision() const override { return Revision(count_); }
  std::uint64_t digest() const override { return digest_; }

  Result<std::shared_ptr<machine::Capture>> capture(Yield& /*yield*/) override {
    return machine::copied(encode());
  }
  std::uint64_t capture_bytes() const override { return 16 + sessions_.encoded_bytes(); }
  Status load(Yield& yield, LogIndex /*index*/, machine::Snapshot& from) override {
    const Result<Bytes> state = machine::read_all(yield, from);
    return state ? decode(*state) : Status(state.error());
  }

 protected:
  static Answer answer(std::uint64_t count) {
    return {.revision = Revision(count), .value = std::to_string(count)};
  }
  Bytes encode() const {
    Bytes state;
    append_number(state, count_);
    append_number(state, digest_);
    return state + machine::encode_sessions(sessions_);
  }
  Status decode(BytesView state) {
    if (state.size() < 16) return Error{Errc::kInvalid, "no counter"};
    count_ = number_at<std::uint64_t>(state, 0);
    digest_ = number_at<std::uint64_t>(state, 8);
    return machine::decode_sessions(sessions_, state.substr(16));
  }

  std::uint64_t count_ = 0;
  std::uint64_t digest_ = 0;
  machine::Sessions sessions_;
};

}  // namespace plumbline::replica::test
