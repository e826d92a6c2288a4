#include "nodes/etcd/monitor/health.h"

#include <optional>
#include <string>

#include "nodes/base/why.h"
#include "nodes/etcd/state/machine.h"

namespace plumbline::etcd {
namespace {

Why reason_of(etcdserverpb::AlarmType alarm) {
  return alarm == etcdserverpb::NOSPACE ? why::kSpaceAlarm : why::kCorruptAlarm;
}

// The first one that the request does not exclude. A full disk counts as NOSPACE.
std::optional<Why> find_alarm(const replica::Group& group, const http1::Request& request) {
  const auto counts = [&](etcdserverpb::AlarmType alarm) {
    return !service::query_has(request, "exclude", etcdserverpb::AlarmType_Name(alarm));
  };
  if (group.disk_is_full() && counts(etcdserverpb::NOSPACE)) return why::kDiskFull;
  for (const Alarm& alarm : machine_of(group).alarms().all()) {
    if (counts(alarm.type)) return reason_of(alarm.type);
  }
  return std::nullopt;
}

}  // namespace

std::vector<service::Check> state_checks(replica::Group& group) {
  const auto alarm = [&group](etcdserverpb::AlarmType type) {
    return [&group, type](Yield&) -> service::Problem {
      if (!machine_of(group).alarms().has(type)) return std::nullopt;
      return because(reason_of(type), "alarm activated: " + etcdserverpb::AlarmType_Name(type));
    };
  };
  // Needs no leader, because a restart would not help a member that has none.
  const auto read_here = [&group](Yield& yield) {
    const Status read =
        machine_of(group).show(yield, [](const mvcc::Store&, const mvcc::Backend&) {});
    return read ? service::Problem() : because(why::kDiskFailed, read.error().message());
  };
  return {
      {.name = "data_corruption", .run = alarm(etcdserverpb::CORRUPT)},
      {.name = "serializable_read", .run = read_here, .probe = service::Probe::kLive},
      // As in etcd, the member stays ready, because only a client can end the alarm.
      {.name = "quota", .run = alarm(etcdserverpb::NOSPACE), .is_quiet = true, .is_apart = true}};
}

void add_health_route(http1::Server& http, replica::Group& group, const service::Probes& probes) {
  http.add("GET", "/health", [&group, &probes](Yield& yield, const http1::Request& request) {
    const bool is_local = service::query_has(request, "serializable", "true");
    const auto is_needed = [is_local](const service::Check& check) {
      return is_local ? check.probe == service::Probe::kLive
                      : check.name == "linearizable_read" || check.name == "forwarding";
    };
    const std::optional<Why> alarm = find_alarm(group, request);
    if (!alarm && !probes.find_problem(yield, is_needed))
      return http1::Response{.body = R"({"health":"true"})"};
    return http1::Response{
        .status = 503, .body = because(alarm.value_or(why::kHindered), "{\"health\":\"false\"}\n")};
  });
}

}  // namespace plumbline::etcd
