#include "checker/guarantees/log.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "checker/guarantees/findings.h"
#include "checker/guarantees/objects.h"
#include "checker/guarantees/split_polls.h"
#include "checker/history/text.h"

namespace plumbline::checker {
namespace {

class LogPartition {
 public:
  enum class SendOrder { kRealTime, kOfEachProcess };

  LogPartition(std::string_view key, SendOrder order, Findings& findings)
      : key_(key), order_(order), findings_(findings) {}

  // Returns whether a poll was answered.
  bool check(std::span<const Request* const> requests) {
    std::vector<const Request*> polls;
    std::multimap<std::int64_t, const Request*> sends;  // the answered ones, by offset
    for (const Request* request : requests) {
      const Operation& op = *request->operation;
      const bool is_ok = request->outcome == Outcome::kOk;
      if (op.function == Function::kPoll && is_ok) polls.push_back(request);
      if (op.function != Function::kSend || request->outcome == Outcome::kFail) continue;
      ++values_[op.arguments[0]].sends;
      if (is_ok) sends.emplace(op.results[0].number(), request);
    }
    for (const auto& [offset, send] : sends) know(offset, send->operation->arguments[0], send);
    for (const Request* poll : polls) {
      for (const Value& record : poll->operation->results[0].list())
        know(record.list()[0].number(), record.list()[1], poll);
    }
    judge_order(sends);
    for (const Request* poll : polls) judge_poll(poll);
    return !polls.empty();
  }

 private:
  struct Record {
    const Value* value = nullptr;
    const Request* source = nullptr;
  };
  struct Places {
    std::size_t sends = 0;
    bool is_polled = false;
    std::map<std::int64_t, const Request*> offsets;
  };

  void blame(const char* topic, const std::string& what, const Request* one, const Request* other) {
    findings_.invalid(
        topic, std::max(one->returned_at, other->returned_at), [key = key_, what, one, other] {
          std::string sentence =
              key_text(key, "the log") + " " + what + ", as " + called_text(*one, {other});
          sentence += one == other ? " shows" : " and " + called_text(*other, {one}) + " show";
          return Explained{std::string(key), sentence, {one, other}};
        });
  }

  void know(std::int64_t offset, const Value& value, const Request* source) {
    Places& places = values_[value];
    places.is_polled = places.is_polled || source->operation->function == Function::kPoll;
    if (places.offsets.contains(offset)) return;
    const std::string record = to_text(value) + " at offset " + std::to_string(offset);
    if (places.sends == 0) {
      blame("unexpected-element", "has " + record + " without a send", source, source);
    } else if (places.offsets.size() >= places.sends) {
      const auto& [former, by] = *places.offsets.begin();
      blame("duplicate", "has repeated " + record + " from " + std::to_string(former), by, source);
    }
    places.offsets.emplace(offset, source);
    const Record& known = records_.try_emplace(offset, Record{&value, source}).first->second;
    if (*known.value == value) return;
    blame("reused-offset", "has both " + to_text(*known.value) + " and " + record, known.source,
          source);
  }

  void judge_order(const std::multimap<std::int64_t, const Request*>& sends) {
    std::map<std::int64_t, const Request*> latest;  // of those with lower offsets, by process
    for (const auto& [offset, send] : sends) {
      const Request*& last_called =
          latest[order_ == SendOrder::kRealTime ? 0 : send->operation->process];
      // A process may call again at the very time of an answer.
      const bool is_earlier =
          last_called != nullptr &&
          (order_ == SendOrder::kRealTime ? send->returned_at < last_called->invoked_at
                                          : send->index < last_called->index);
      if (is_earlier) {
        blame("reordered-element",
              "has reordered a later send before offset " + std::to_string(offset), send,
              last_called);
      }
      if (last_called == nullptr || last_called->invoked_at < send->invoked_at) last_called = send;
    }
  }

  void judge_poll(const Request* poll) {
    const std::int64_t from = poll->operation->arguments[0].number();
    std::set<std::int64_t> offsets;
    for (const Value& record : poll->operation->results[0].list()) {
      const std::int64_t offset = record.list()[0].number();
      if (offset < from || (!offsets.empty() && offset <= *offsets.rbegin()))
        return blame("reordered-element", "has reordered offset " + std::to_string(offset), poll,
                     poll);
      offsets.insert(offset);
    }
    if (offsets.empty()) return;
    // A record that was passed over is erased, so that it counts once.
    for (auto at = records_.lower_bound(from);
         at != records_.end() && at->first < *offsets.rbegin();) {
      if (offsets.contains(at->first)) {
        ++at;
        continue;
      }
      const auto& [value, source] = at->second;
      const std::string record = to_text(*value) + " at offset " + std::to_string(at->first);
      if (values_[*value].is_polled) {
        blame("skipped-offset", "has skipped " + record, source, poll);
      } else {
        blame("lost-element", "has lost " + record, source, poll);
      }
      at = records_.erase(at);
    }
  }

  std::string_view key_;
  SendOrder order_;
  Findings& findings_;
  std::map<std::int64_t, Record> records_;
  std::map<Value, Places> values_;
};

}  // namespace

std::vector<Report> check_log(const History& history, const GuaranteeOptions&) {
  return check_logs(history, Findings("log"));
}

std::vector<Report> check_logs(const History& history, Findings findings) {
  const std::vector<Request> requests = requests_of(history);
  const Objects objects(requests);
  for (std::size_t i = 0; i < objects.size(); ++i) {
    LogPartition partition(objects.key(i), LogPartition::SendOrder::kRealTime, findings);
    if (partition.check(objects.requests(i))) continue;
    findings.unknown("never-read", 0, [name = key_text(objects.key(i), "the log")] {
      return Explained{"", name + " is not judged because no poll of it was answered", {}};
    });
  }
  return findings.reports(requests.size());
}

std::vector<Report> check_kafka(const History& history, const GuaranteeOptions&) {
  Findings findings("kafka");
  std::deque<Operation> parts;
  std::vector<Request> requests;
  for (Request request : requests_of(history)) {
    for (Operation& part : split_poll(*request.operation)) {
      if (const auto fault = fault_of(part)) {
        findings.unknown("malformed-history", 0, [fault] {
          return Explained{"", "a part of a poll is not judged because " + *fault, {}};
        });
        continue;
      }
      request.operation = &parts.emplace_back(std::move(part));
      requests.push_back(request);
    }
  }
  const Objects objects(requests);
  for (std::size_t i = 0; i < objects.size(); ++i) {
    LogPartition(objects.key(i), LogPartition::SendOrder::kOfEachProcess, findings)
        .check(objects.requests(i));
  }
  const auto has_records = [](const Operation& op) {
    return op.function == Function::kPoll && !op.results.empty() && !op.results[0].list().empty();
  };
  if (std::ranges::none_of(parts, has_records)) {
    findings.unknown("never-read", 0,
                     [] { return Explained{"", "no poll has returned a message", {}}; });
  }
  return findings.reports(requests.size());
}

}  // namespace plumbline::checker
