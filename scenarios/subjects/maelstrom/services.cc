#include "scenarios/subjects/maelstrom/services.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

namespace plumbline::programs {
namespace {

using Cell = std::optional<Json>;  // empty: the key does not exist

std::string key_of(const Message& request) { return text_of(member(request.body, "key")); }

Json apply_to_cell(const Message& request, Cell& cell) {
  const Json& body = request.body;
  const std::string type = text_in(body, "type");
  if (type != "read" && type != "write" && type != "cas")
    return error_body(kNotSupported, request.dest + " has only read, write and cas");
  const bool creates =
      type == "write" || (type == "cas" && member(body, "create_if_not_exists") == true);
  if (!cell && !creates) return error_body(kKeyDoesNotExist, "key does not exist");
  if (type == "read") return {{"type", "read_ok"}, {"value", *cell}};
  if (type == "cas" && cell && *cell != member(body, "from"))
    return error_body(kPreconditionFailed, "the value is " + excerpt_of(text_of(*cell)));
  cell.emplace(member(body, type == "cas" ? "to" : "value"));
  return {{"type", type + "_ok"}};
}

// A request that changes nothing may see an earlier state, but never one before its caller's last.
// With a lag of 0, the store is linearizable.
class SequentialStore {
 public:
  explicit SequentialStore(std::uint64_t lag_max) : lag_max_(lag_max) {}

  Json operator()(const Message& request, std::uint64_t chance) {
    const std::uint64_t oldest = newest_ - std::min(newest_, lag_max_);
    std::uint64_t& seen = seen_by_[request.src];
    seen = std::max(seen, oldest);
    seen += chance % (newest_ - seen + 1);
    std::map<std::uint64_t, Cell>& versions = keys_[key_of(request)];
    if (versions.empty()) versions[0].reset();
    const auto version_at = [&](std::uint64_t state) { return --versions.upper_bound(state); };
    versions.erase(versions.begin(), version_at(oldest));
    Cell cell = version_at(seen)->second;
    Json answer = apply_to_cell(request, cell);
    if (cell == version_at(seen)->second) return answer;
    cell = version_at(newest_)->second;
    seen = ++newest_;
    return apply_to_cell(request, versions[newest_] = std::move(cell));
  }

 private:
  std::uint64_t lag_max_;
  std::uint64_t newest_ = 0;
  std::map<std::string, std::uint64_t> seen_by_;
  std::map<std::string, std::map<std::uint64_t, Cell>> keys_;
};

// Each request goes to one of several copies of its key, which may first hear from another one.
class LastWriteWinsStore {
 public:
  Json operator()(const Message& request, std::uint64_t chance) {
    const auto draw = [&] { return std::exchange(chance, chance / kCopies) % kCopies; };
    std::array<Copy, kCopies>& copies = keys_[key_of(request)];
    const std::uint64_t number = draw();
    Copy& copy = copies[number];
    if (const Copy& other = copies[draw()]; other.stamp > copy.stamp) copy = other;
    Json answer = apply_to_cell(request, copy.cell);
    // The clocks differ a little, so an earlier write may win.
    if (answer["type"] == "write_ok" || answer["type"] == "cas_ok")
      copy.stamp = {std::max(copy.stamp.first + 1, ++writes_ + number), number};
    return answer;
  }

 private:
  static constexpr std::uint64_t kCopies = 5;
  struct Copy {
    std::pair<std::uint64_t, std::uint64_t> stamp;  // the time, and the copy that took the write
    Cell cell;
  };
  std::uint64_t writes_ = 0;
  std::map<std::string, std::array<Copy, kCopies>> keys_;
};

}  // namespace

Service make_service(std::string_view name) {
  if (name == "lin-kv") return SequentialStore(0);
  if (name == "seq-kv") return SequentialStore(32);
  if (name == "lww-kv") return LastWriteWinsStore();
  return [next = std::int64_t{0}](const Message& request, std::uint64_t) mutable -> Json {
    if (text_in(request.body, "type") != "ts")
      return error_body(kNotSupported, "lin-tso has only ts");
    return {{"type", "ts_ok"}, {"ts", next++}};
  };
}

}  // namespace plumbline::programs
