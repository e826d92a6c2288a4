#include "scenarios/stores/partition/reference.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "nodes/base/json/json.h"
#include "nodes/base/parse_number.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::scenarios::reference {
namespace {

constexpr std::size_t kFunctionBytesMax = 1'040'384;
constexpr std::uint64_t kDefaultBinlogLength = 100'000;

std::optional<Bytes> next_value(const mkv::Operation& write, const mkv::Row& row) {
  if (write.kind() == mkv::Operation::PUT) return write.value();
  if (write.function() == "append") {
    if (row.value().size() + write.value().size() > kFunctionBytesMax) return std::nullopt;
    return row.value() + write.value();
  }
  const auto left = parse_number<std::int64_t>(row.absent() ? "0" : row.value());
  const auto right = parse_number<std::int64_t>(write.value());
  if (!left || !right || (*right > 0 ? *left > INT64_MAX - *right : *left < INT64_MIN - *right))
    return std::nullopt;
  return std::to_string(*left + *right);
}

bool stores(const mkv::Operation& one) {
  return one.kind() == mkv::Operation::PUT || one.kind() == mkv::Operation::CALL;
}

bool edits_json(const std::string& stage) {
  return stage.starts_with("enricher:") || stage.starts_with("sanitizer:");
}

std::string argument_of(const std::string& stage) { return stage.substr(stage.find(':') + 1); }

}  // namespace

bool are_equal(const mkv::Row& one, const mkv::Row& other) {
  return one.etag() == other.etag() && one.absent() == other.absent() &&
         one.expires() == other.expires() && one.key() == other.key() &&
         one.value() == other.value();
}

bool is_alive(const mkv::Row& row, std::uint64_t timestamp) {
  return !row.absent() && (row.expires() == 0 || timestamp < row.expires());
}

mkv::Row absent_row(const Bytes& key) {
  mkv::Row row;
  row.set_key(key);
  row.set_absent(true);
  return row;
}

std::string group_name(const mkv::Shape& shape) {
  return "group " + std::to_string(shape.group()) + " (" +
         placement::describe(placement::range_of(shape)) + ")";
}

Evaluation evaluate(const Operations& operations,
                    const std::function<mkv::Row(const Bytes& key)>& find,
                    std::uint64_t timestamp) {
  Evaluation result;
  for (const mkv::Operation& one : operations) {
    mkv::Row row = find(one.key());
    result.read_bytes += row.value().size();
    result.conflicts |= one.has_etag() && one.etag() != row.etag();
    result.conflicts |= one.has_equals() && (row.absent() || one.equals() != row.value());
    if (result.writes.contains(one.key())) row = result.writes[one.key()];
    if (one.kind() == mkv::Operation::REMOVE) {
      if (!row.absent()) result.writes[one.key()] = absent_row(one.key());
      row.clear_value();
    } else if (stores(one)) {
      const std::optional<Bytes> value = next_value(one, row);
      result.conflicts |= !value;
      row.Clear();
      row.set_key(one.key());
      row.set_value(value.value_or(""));
      if (one.ttl_seconds() > 0)
        row.set_expires(timestamp + static_cast<std::uint64_t>(one.ttl_seconds() * 1'000'000));
      result.writes[one.key()] = row;
    }
    if (one.kind() == mkv::Operation::PUT) continue;
    result.result_bytes += row.ByteSizeLong();
    result.results.push_back(std::move(row));
  }
  return result;
}

bool stages_refuse(const mkv::Shape& shape, const mkv::Operation& sent) {
  const auto refuses = [&](const std::string& stage) {
    if (stage.starts_with("filter:")) return sent.key().starts_with(argument_of(stage));
    return edits_json(stage) &&
           (sent.kind() == mkv::Operation::CALL || sent.value().find('\0') != Bytes::npos ||
            !parse_json_text(sent.value()).is_object());
  };
  return stores(sent) && std::any_of(shape.stages().begin(), shape.stages().end(), refuses);
}

bool stages_yield(const mkv::Shape& shape, const mkv::Operation& sent,
                  const mkv::Operation& logged) {
  const auto fields = [](const mkv::Operation& one) {
    return std::tuple(one.kind(), one.has_etag(), one.etag(), one.has_equals(),
                      BytesView(one.equals()), one.ttl_seconds(),
                      one.kind() == mkv::Operation::CALL ? one.function() : "");
  };
  if (fields(sent) != fields(logged) || stages_refuse(shape, sent)) return false;
  if (!stores(sent) || std::none_of(shape.stages().begin(), shape.stages().end(), edits_json))
    return sent.value() == logged.value();
  nlohmann::json object = parse_json_text(sent.value());
  for (const std::string& stage : shape.stages()) {
    const std::string argument = argument_of(stage);
    const std::size_t sign = argument.find('=');
    if (stage.starts_with("sanitizer:")) object.erase(argument);
    if (stage.starts_with("enricher:"))
      object[argument.substr(0, sign)] = argument.substr(sign + 1);
  }
  return object == parse_json_text(logged.value());
}

std::uint64_t binlog_length(const mkv::Shape& shape) {
  for (const std::string& stage : shape.stages()) {
    if (shape.id() != 0 && stage.starts_with("binlog"))
      return parse_number<std::uint64_t>(argument_of(stage)).value_or(kDefaultBinlogLength);
  }
  return 0;
}

}  // namespace plumbline::scenarios::reference
