#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "network/partition/command.pb.h"
#include "nodes/base/bytes.h"

// A reference implementation of operations and stages. It follows messages.proto and the manual,
// and shares no code with the store.
namespace plumbline::scenarios::reference {

using Operations = google::protobuf::RepeatedPtrField<mkv::Operation>;
// Reports that a property is violated.
using Fail = std::function<void(const char* property, std::string sentence)>;

inline constexpr std::size_t kResultsBytesMax = 3 << 20;

// `range` is a message with a start and an end.
bool lies_in(const Bytes& key, const auto& range) {
  return key >= range.start() && (range.end().empty() || key < range.end());
}
bool are_equal(const mkv::Row& one, const mkv::Row& other);
bool is_alive(const mkv::Row& row, std::uint64_t timestamp);
mkv::Row absent_row(const Bytes& key);
std::string group_name(const mkv::Shape& shape);

struct Evaluation {
  bool conflicts = false;
  std::vector<mkv::Row> results;
  std::map<Bytes, mkv::Row> writes;  // without etags
  std::size_t result_bytes = 0;
  std::size_t read_bytes = 0;

  bool succeeds() const { return !conflicts && result_bytes <= kResultsBytesMax; }
  // Such a request may be refused for its size or for a conflict, whichever the store finds first.
  bool is_long() const { return result_bytes + read_bytes > kResultsBytesMax; }
};
Evaluation evaluate(const Operations& operations,
                    const std::function<mkv::Row(const Bytes& key)>& find, std::uint64_t timestamp);

bool stages_refuse(const mkv::Shape& shape, const mkv::Operation& sent);
// Whether the stages of the partition turn `sent` into `logged`.
bool stages_yield(const mkv::Shape& shape, const mkv::Operation& sent,
                  const mkv::Operation& logged);
// Zero if the group keeps no changes.
std::uint64_t binlog_length(const mkv::Shape& shape);

}  // namespace plumbline::scenarios::reference
