#include "nodes/etcd/maintenance/alarms.h"

#include <algorithm>
#include <memory>

#include "nodes/base/little_endian.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

constexpr std::size_t kAlarmKeyBytes = 10;

Bytes record_key_of(const Alarm& alarm) {
  Bytes key(Alarms::kRecords);
  key.push_back(static_cast<char>(alarm.type));
  append_number(key, alarm.member);
  return key;
}

void add_alarm(pb::AlarmResponse& response, const Alarm& alarm) {
  pb::AlarmMember& added = *response.add_alarms();
  added.set_memberid(alarm.member);
  added.set_alarm(alarm.type);
}

bool has_put(const pb::TxnRequest& txn) {
  const auto puts = [](const pb::RequestOp& one) {
    return one.has_request_put() || (one.has_request_txn() && has_put(one.request_txn()));
  };
  return std::any_of(txn.success().begin(), txn.success().end(), puts) ||
         std::any_of(txn.failure().begin(), txn.failure().end(), puts);
}

}  // namespace

std::string text_of(const Alarm& alarm) {
  const std::string member =
      alarm.member == 0 ? "" : "memberID:" + std::to_string(alarm.member) + " ";
  return member + "alarm:" + pb::AlarmType_Name(alarm.type) + " ";
}

Bytes raise_command(const Alarm& alarm) {
  pb::AlarmRequest request;
  request.set_action(pb::AlarmRequest::ACTIVATE);
  request.set_memberid(alarm.member);
  request.set_alarm(alarm.type);
  return encode({Method::kAlarm, request.SerializeAsString()});
}

bool may_add_data(const Request& request) {
  if (request.method != Method::kTxn) {
    return request.method == Method::kPut || request.method == Method::kLeaseGrant;
  }
  const auto txn = message_in<pb::TxnRequest>(request);
  return txn && has_put(*txn);
}

Alarms::Alarms(const mvcc::Backend& backend) {
  const std::unique_ptr<mvcc::Cursor> record = backend.cursor();
  for (record->seek(kRecords); record->valid() && record->key().starts_with(kRecords);
       record->next()) {
    const BytesView key = record->key();
    if (key.size() != kAlarmKeyBytes) continue;
    all_.insert({static_cast<pb::AlarmType>(number_at<std::uint8_t>(key, 1)),
                 number_at<std::uint64_t>(key, 2)});
  }
}

pb::AlarmResponse Alarms::apply(const pb::AlarmRequest& request, mvcc::Backend& backend) {
  const Alarm alarm{request.alarm(), request.memberid()};
  pb::AlarmResponse response;
  if (alarm.type != pb::NOSPACE && alarm.type != pb::CORRUPT) return response;
  if (request.action() == pb::AlarmRequest::ACTIVATE) {
    if (all_.insert(alarm).second) backend.put(record_key_of(alarm), {});
    add_alarm(response, alarm);
  } else if (request.action() == pb::AlarmRequest::DEACTIVATE && all_.erase(alarm) != 0) {
    backend.erase(record_key_of(alarm));
    add_alarm(response, alarm);
  }
  return response;
}

pb::AlarmResponse Alarms::list(pb::AlarmType type) const {
  pb::AlarmResponse response;
  for (const Alarm& alarm : all_) {
    if (type == pb::NONE || alarm.type == type) add_alarm(response, alarm);
  }
  return response;
}

bool Alarms::has(pb::AlarmType type) const {
  const auto first = all_.lower_bound({type, 0});
  return first != all_.end() && first->type == type;
}

std::optional<mvcc::Refusal> Alarms::refusal_of(const Request& request) const {
  // Leases expire under any alarm, so the lock of a client that has failed is still released.
  if (all_.empty() || request.method == Method::kLeaseExpire) return std::nullopt;
  // A keep-alive may have been answered when this entry was committed.
  if (request.method == Method::kLeaseCheckpoint) return std::nullopt;
  if (has(pb::CORRUPT)) return mvcc::Refusal::kCorrupt;
  // Under NOSPACE, deletes and compactions pass, because the operator needs them to free space.
  return may_add_data(request) ? std::optional(mvcc::Refusal::kNoSpace) : std::nullopt;
}

std::optional<mvcc::Refusal> Alarms::refusal_of(const replica::Command& command) const {
  const bool deletes = command.kind == replica::CommandKind::kDelete;
  return refusal_of(Request{deletes ? Method::kDeleteRange : Method::kPut, {}});
}

}  // namespace plumbline::etcd
