#include "nodes/ring/discovery/service.h"

#include "network/http1/client.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/http/answers.h"

namespace plumbline::discovery {
namespace {

using http1::Request;
using http1::Response;

constexpr const char* kNodeRows = "node/";
constexpr const char* kRingRows = "ring/";
constexpr std::size_t kRegistrationBytesMax = 16u << 10;
constexpr std::size_t kCallsMax = 256;
constexpr Duration kHealthInterval = seconds(5);
constexpr Duration kCallPatience = seconds(2);

// REQUIRES: decode_registration() has accepted the URL.
bool call_url(Yield& yield, World& plain, World& tls, const char* method, const std::string& text,
              Bytes body) {
  const Url url = *parse_url(text);
  World& world = url.has_tls ? tls : plain;
  const Request request{.method = method,
                        .path = url.path,
                        .headers = {{"content-type", "application/json"}},
                        .body = std::move(body)};
  return http1::ask(yield, world, url.server, request, world.clock.now() + kCallPatience).status ==
         200;
}

}  // namespace

Service::Service(World& world, World& tls_world, Table& table, std::string api_key,
                 http1::Server* http)
    : world_(world),
      tls_world_(tls_world),
      table_(table),
      api_key_(std::move(api_key)),
      http_(http != nullptr ? *http : own_http_.emplace(world)) {
  add("POST", "/node", &Service::register_node);
  add("GET", "/node", &Service::list_nodes);
  add("GET", "/node/*", &Service::list_nodes);
  add("DELETE", "/node/*", &Service::deregister);
  add("GET", "/ring/*", &Service::get_record);
  add("PUT", "/ring/*", &Service::put_record);
  http_.refuse_others_with(501);
  world.tasks.spawn("discovery.health", [this](Yield& yield) { watch_health(yield); });
}

void Service::add(const char* method, const char* path, Route route) {
  http_.add(method, path, [this, route](Yield& yield, const Request& request) {
    if (auto refusal = ring::check_access(request, api_key_)) return *refusal;
    const Result<Response> answer = (this->*route)(yield, request);
    if (answer) return *answer;
    const Errc code = answer.error().code;
    return ring::refuse(code == Errc::kInvalid  ? 400
                        : code == Errc::kExists ? 409
                                                : 504,
                        answer.error().detail);
  });
}

Result<Response> Service::register_node(Yield& yield, const Request& request) {
  if (request.body.size() > kRegistrationBytesMax) {
    return ring::refuse(
        413, "a registration has at most " + std::to_string(kRegistrationBytesMax) + " bytes");
  }
  const Result<Registration> node = decode_registration(request.body);
  if (!node) return node.error();
  const Result<Table::Row> row = table_.get(yield, kNodeRows + node->id());
  if (!row) return row.error();
  const Bytes text = encode(*node);
  if (row->value != text) {
    if (const Status stored = table_.replace(yield, *row, text); !stored) return stored.error();
    push(yield, *node);
  }
  return ring::answer_json(text);
}

Result<Response> Service::list_nodes(Yield& yield, const Request& request) {
  const auto nodes = read_nodes(yield);
  if (!nodes) return nodes.error();
  std::string list;
  for (const auto& [row, node] : *nodes) {
    if (!request.arguments.empty() && node.service != request.arguments[0]) continue;
    list += (list.empty() ? "" : ",") + row.value;
  }
  return ring::answer_json("[" + list + "]");
}

Result<Response> Service::deregister(Yield& yield, const Request& request) {
  const Result<Table::Row> row = table_.get(yield, kNodeRows + request.arguments[0]);
  if (!row) return row.error();
  Result<Registration> node = decode_registration(row->value);
  if (!node) return Response();  // it is gone already
  if (const Status gone = table_.replace(yield, *row, std::nullopt); !gone) return gone.error();
  node->is_up = false;
  push(yield, *node);
  return Response();
}

Result<Response> Service::get_record(Yield& yield, const Request& request) {
  const Result<Table::Row> row = table_.get(yield, kRingRows + request.arguments[0]);
  if (!row) return row.error();
  return Response{row->revision == 0 ? 204 : 200, "application/x-protobuf", row->value};
}

Result<Response> Service::put_record(Yield& yield, const Request& request) {
  const auto next = ring::decode_record(request.body);
  if (!next || next->epoch == 0) return Error{Errc::kInvalid, "the body is no record of a ring"};
  const Result<Table::Row> row = table_.get(yield, kRingRows + request.arguments[0]);
  if (!row) return row.error();
  const auto last = ring::decode_record(row->value);
  const bool restores = ring::parameter_of(request, "restore") == "true";
  const bool follows = last && last->ring == next->ring && last->epoch + 1 == next->epoch;
  // An empty node may have founded another ring since the record was lost, or this one again from
  // its backup. The discovery may also have returned with old data.
  const bool displaces =
      restores && last && (last->ring != next->ring || last->epoch < next->epoch);
  if (!(row->revision == 0 ? restores || next->epoch == 1 : follows || displaces)) {
    return Error{Errc::kExists, "the record does not follow epoch " +
                                    std::to_string(last ? last->epoch : 0) + " of the stored ring"};
  }
  if (const Status stored = table_.replace(yield, *row, request.body); !stored)
    return stored.error();
  return Response();
}

Result<std::vector<Service::Registered>> Service::read_nodes(Yield& yield) {
  const auto rows = table_.list(yield, kNodeRows);
  if (!rows) return rows.error();
  std::vector<Registered> nodes;
  for (const Table::Row& row : *rows) {
    if (const auto node = decode_registration(row.value)) nodes.emplace_back(row, *node);
  }
  return nodes;
}

void Service::push(Yield& yield, const Registration& changed) {
  const auto nodes = read_nodes(yield);
  if (!nodes) return;
  const Bytes body = encode(changed);
  for (const auto& [row, node] : *nodes) {
    if (node.service != changed.service || node.hostname == changed.hostname || !node.is_up)
      continue;
    call_out([this, url = node.update_url, body](Yield& own) {
      call_url(own, world_, tls_world_, "POST", url, body);
    });
  }
}

void Service::watch_health(Yield& yield) {
  for (;;) {
    world_.tasks.sleep_until(yield, world_.clock.now() + kHealthInterval);
    if (!table_.leads()) continue;
    const auto nodes = read_nodes(yield);
    if (!nodes) continue;
    for (const Registered& node : *nodes) {
      if (calls_ >= kCallsMax / 2)
        world_.tasks.sleep_until(yield, world_.clock.now() + kCallPatience);
      call_out([this, node](Yield& own) { check_health(own, node); });
    }
  }
}

void Service::check_health(Yield& yield, Registered node) {
  auto& [row, registration] = node;
  const bool is_up = call_url(yield, world_, tls_world_, "GET", registration.health_url, "");
  if (std::exchange(registration.is_up, is_up) == is_up) return;
  if (table_.replace(yield, row, encode(registration))) push(yield, registration);
}

void Service::call_out(UniqueFunction<void(Yield&)> call) {
  if (calls_ >= kCallsMax) return;
  ++calls_;
  world_.tasks.spawn("discovery.call", [this, call = std::move(call)](Yield& yield) mutable {
    call(yield);
    --calls_;
  });
}

}  // namespace plumbline::discovery
