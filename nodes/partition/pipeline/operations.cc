#include "nodes/partition/pipeline/operations.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "nodes/partition/placement/shape.h"
#include "nodes/partition/two_phase/coordinator.h"

namespace plumbline::pipeline {
namespace {

constexpr int kTtlSecondsMax = 1'000'000'000;
constexpr int kMicrosecondsPerSecond = 1'000'000;
// With its key, the result of a function fits into a request.
constexpr std::size_t kResultBytesMax = kRequestBytesMax - 2 * placement::kKeyBytesMax;
constexpr std::size_t kShortValueBytes = 4096;

std::uint64_t expiry_of(const mkv::Operation& write, std::uint64_t timestamp) {
  if (write.ttl_seconds() == 0) return 0;
  return timestamp + static_cast<std::uint64_t>(write.ttl_seconds() * kMicrosecondsPerSecond);
}

bool holds(const mkv::Operation& operation, const Rows& rows) {
  const auto found = rows.find(operation.key());
  if (found == rows.end()) return operation.etag() == 0 && !operation.has_equals();
  return (!operation.has_etag() || operation.etag() == found->second.etag()) &&
         (!operation.has_equals() || operation.equals() == found->second.value());
}

// False: the function refuses.
bool write_row(const mkv::Operation& write, mkv::Row& row, const Functions& functions) {
  if (write.kind() == mkv::Operation::CALL) {
    const auto present = row.absent() ? std::nullopt : std::optional<BytesView>(row.value());
    std::optional<Bytes> next = functions.at(write.function())(present, write.value());
    if (!next || next->size() > kResultBytesMax) return false;
    row.set_value(std::move(*next));
  } else {
    row.set_value(write.kind() == mkv::Operation::PUT ? write.value() : Bytes());
  }
  row.set_absent(write.kind() == mkv::Operation::REMOVE);
  row.clear_etag();
  return true;
}

Evaluation conflict() { return {placement::make_reply(mkv::CONFLICT)}; }

}  // namespace

std::optional<std::string> problem_of(const mkv::Command& command, const Functions& functions) {
  for (const mkv::Operation& one : command.operations()) {
    if (one.key().empty() || one.key().size() > placement::kKeyBytesMax) {
      return "a key has " + std::to_string(one.key().size()) + " bytes; it must have 1 to " +
             std::to_string(placement::kKeyBytesMax);
    }
    if (!mkv::Operation::Kind_IsValid(one.kind()))
      return "unknown kind of operation " + std::to_string(one.kind());
    const bool has_valid_ttl = one.ttl_seconds() >= 0 && one.ttl_seconds() <= kTtlSecondsMax;
    if (!has_valid_ttl)
      return "ttl_seconds of " + placement::quote(one.key()) + " must be 0 to " +
             std::to_string(kTtlSecondsMax);
    if (one.kind() == mkv::Operation::CALL && !functions.contains(one.function())) {
      return "this node has no function " + placement::quote(one.function());
    }
  }
  return std::nullopt;
}

bool only_reads(const mkv::Command& command) {
  return std::all_of(command.operations().begin(), command.operations().end(),
                     [](const mkv::Operation& one) { return one.kind() == mkv::Operation::GET; });
}

std::map<BytesView, bool> keys_to_read(const mkv::Command& command) {
  std::map<BytesView, bool> keys;
  for (const mkv::Operation& one : command.operations()) {
    const bool needs_value =
        one.kind() == mkv::Operation::GET || one.kind() == mkv::Operation::CALL || one.has_equals();
    if (needs_value || one.has_etag() || one.kind() == mkv::Operation::REMOVE)
      keys[one.key()] |= needs_value;
  }
  return keys;
}

bool has_expired(const mkv::Row& row, std::uint64_t timestamp) {
  return row.expires() != 0 && row.expires() <= timestamp;
}

void drop_needless_values(const mkv::Command& command, Rows& rows, const Functions& functions) {
  // In this order, a row is alive only if all before it are. Zero, for no expiry, comes first.
  std::vector<mkv::Row*> by_expiry;
  for (auto& [key, row] : rows) {
    if (row.value().size() > kShortValueBytes) by_expiry.push_back(&row);
  }
  std::stable_sort(by_expiry.begin(), by_expiry.end(), [](const mkv::Row* a, const mkv::Row* b) {
    return a->expires() - 1 > b->expires() - 1;
  });
  std::size_t reported = 0;
  bool is_refused = false;
  for (mkv::Row* const row : by_expiry) {
    mkv::Command own;
    bool is_expected = false;
    for (const mkv::Operation& one : command.operations()) {
      if (one.key() != row->key()) continue;
      *own.add_operations() = one;
      is_expected = is_expected || one.equals() == row->value();
    }
    bool is_needless = is_refused;
    if (!is_refused) {
      const mkv::Reply alone = evaluate(own, {{row->key(), *row}}, 0, functions).reply;
      for (const mkv::Row& result : alone.response().rows()) reported += result.value().size();
      is_refused =
          alone.response().status() != mkv::SUCCESS || reported > two_phase::kAnswerBytesMax;
      const mkv::Operation::Kind first = own.operations(0).kind();
      is_needless =
          !is_refused && (first == mkv::Operation::PUT || first == mkv::Operation::REMOVE);
    }
    if (is_needless && !is_expected) Bytes().swap(*row->mutable_value());
  }
}

Evaluation evaluate(const mkv::Command& command, Rows rows, std::uint64_t timestamp,
                    const Functions& functions) {
  // Replicas erase expired rows at different times, so a row that is still stored must not count.
  std::erase_if(rows, [timestamp](const auto& one) { return has_expired(one.second, timestamp); });
  // All conditions refer to the state before the command, and one that fails refuses all of it.
  for (const mkv::Operation& operation : command.operations()) {
    if (!holds(operation, rows)) return conflict();
  }
  Evaluation result{placement::make_reply(mkv::SUCCESS)};
  std::size_t bytes = 0;
  const auto report = [&](const mkv::Row& row) {
    bytes += row.ByteSizeLong();
    if (bytes <= two_phase::kAnswerBytesMax) *result.reply.mutable_response()->add_rows() = row;
  };
  std::set<BytesView> written;
  for (const mkv::Operation& operation : command.operations()) {
    const auto [place, is_new] = rows.try_emplace(operation.key());
    mkv::Row& row = place->second;
    if (is_new) {
      row.set_key(operation.key());
      row.set_absent(true);
    }
    const bool removes = operation.kind() == mkv::Operation::REMOVE;
    if (removes) row.clear_value();
    if (removes || operation.kind() == mkv::Operation::GET) report(row);
    if (operation.kind() == mkv::Operation::GET || (removes && row.absent())) continue;
    if (!write_row(operation, row, functions)) return conflict();
    row.set_expires(removes ? 0 : expiry_of(operation, timestamp));
    if (operation.kind() == mkv::Operation::CALL) report(row);
    written.insert(operation.key());
  }
  if (bytes > two_phase::kAnswerBytesMax) return {two_phase::refuse_long_answer()};
  for (const BytesView key : written) result.writes.push_back(std::move(rows.find(key)->second));
  return result;
}

}  // namespace plumbline::pipeline
