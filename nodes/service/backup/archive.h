#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/base/unique_function.h"
#include "nodes/machine/machine.h"

// A backup as a sequence of records (FORMAT.md).
namespace plumbline::backup {

class Writer {
 public:
  // Returns false when the receiver is gone, as do add() and finish().
  using Send = UniqueFunction<bool(BytesView)>;

  Writer(const std::string& store, Send send);

  // Copies both before it may call `send`. REQUIRES: together they have at most 7 MiB.
  bool add(BytesView key, BytesView value);
  bool finish();

 private:
  bool send_block();

  Send send_;
  Bytes first_line_;  // until it is sent
  Bytes records_;
  std::uint32_t checksum_;
};

using TakeRecord = std::function<Status(BytesView key, BytesView value)>;

// Errors: kInvalid, with a line for the operator; those of `take`.
class Parser {
 public:
  // `take` may be absent. It gets a record only after the checksum of its block has matched.
  Parser(std::string store, TakeRecord take);

  Status feed(BytesView bytes);
  // Returns a checksum of the whole backup.
  Result<std::uint32_t> finish() const;

 private:
  Status read_first_line();
  Status read_block(BytesView records, std::uint32_t checksum);

  const std::string store_;
  const TakeRecord take_;
  Bytes unread_;
  std::optional<std::uint32_t> checksum_;  // none before the first line
  bool has_ended_ = false;
};

// Feeds the whole file to a Parser.
Result<std::uint32_t> read(Yield& yield, machine::Snapshot& file, const std::string& store,
                           const TakeRecord& take = {});

// The kind of store whose backup begins with these bytes. Empty if it is no file of this format.
std::string store_of(BytesView beginning);

// For records that no store of this version has written.
Error unknown_records();

}  // namespace plumbline::backup
