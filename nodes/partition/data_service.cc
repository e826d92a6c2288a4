#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/fiber/read_in_room.h"
#include "nodes/fiber/write_window.h"
#include "nodes/partition/service.h"
#include "nodes/partition/two_phase/coordinator.h"
#include "nodes/world/address.h"

namespace plumbline::partition {
namespace {

const trace::Probe kForwarded{"partition.forwarded", trace::Probe::Need::kOptional};

constexpr int kTxnOperationsMax = 128;
constexpr int kLocatedMax = 1000;
constexpr std::size_t kScanWeightBytes = 32 << 10;  // so 16 to 224 run at a time

std::size_t result_bytes_max(const mkv::Command& command) {
  std::size_t bytes = 0;
  for (const mkv::Operation& one : command.operations()) {
    if (one.kind() == mkv::Operation::GET || one.kind() == mkv::Operation::CALL)
      bytes += pipeline::kRequestBytesMax;
  }
  return std::min(bytes, two_phase::kAnswerBytesMax);
}

class DataService final : public Service {
 public:
  DataService(Context& context, Directory& directory, Router& router, http2::Server& server)
      : Service(context, directory, router, server,
                {"mkv.DataPlane", context.options.data_rate, kDataTimeMax}) {
    add("Upsert", &DataService::upsert);
    add("Get", &DataService::get);
    add("Remove", &DataService::remove);
    add("Txn", &DataService::txn);
    add("Scan", &DataService::scan);
    add("Binlog", &DataService::binlog);
    add("Locate", &DataService::locate);
  }

 private:
  Answer upsert(Yield& yield, mkv::UpsertRequest& request, Instant deadline) {
    mkv::Call call;
    std::set<BytesView> keys;
    for (mkv::Item& item : *request.mutable_items()) {
      if (!keys.insert(item.key()).second)
        return invalid("the batch has the key " + placement::quote(item.key()) + " twice");
      mkv::Operation& put = add_operation(call, mkv::Operation::PUT, item.key());
      put.set_value(std::move(*item.mutable_value()));
      put.set_ttl_seconds(item.ttl_seconds());
      if (item.has_etag()) put.set_etag(item.etag());
    }
    return answer_of(execute(yield, call, deadline));
  }

  Answer get(Yield& yield, mkv::GetRequest& request, Instant deadline) {
    mkv::Call call;
    add_operation(call, mkv::Operation::GET, request.key());
    return read(yield, deadline,
                [&](Instant end) { return answer_of_row(execute(yield, call, end)); });
  }

  Answer remove(Yield& yield, mkv::RemoveRequest& request, Instant deadline) {
    mkv::Call call;
    mkv::Operation& operation = add_operation(call, mkv::Operation::REMOVE, request.key());
    if (request.has_etag()) operation.set_etag(request.etag());
    return answer_of_row(execute(yield, call, deadline));
  }

  Answer txn(Yield& yield, mkv::TxnRequest& request, Instant deadline) {
    if (request.operations_size() > kTxnOperationsMax) {
      return invalid("the transaction has " + std::to_string(request.operations_size()) +
                     " operations; the limit is " + std::to_string(kTxnOperationsMax));
    }
    mkv::Call call;
    call.mutable_command()->mutable_operations()->Swap(request.mutable_operations());
    const auto run = [&](Instant end) { return answer_of(execute(yield, call, end)); };
    if (pipeline::only_reads(call.command())) return read(yield, deadline, run);
    // A write cannot be repeated, so it needs room for its longest answer before it begins.
    const std::size_t bytes = std::min(result_bytes_max(call.command()),
                                       memory_of(context_.world)->share(MemoryUse::kAnswer));
    Room room = wait_for_room(yield, context_.world, MemoryUse::kAnswer, bytes, deadline);
    if (!room) return no_room();
    Answer answer = run(deadline);
    if (bytes > 0) answer.room = std::move(room);
    return answer;
  }

  Answer scan(Yield& yield, mkv::ScanRequest& request, Instant deadline) {
    if (request.max_count() == 0) return invalid("max_count is 0; it must be at least 1");
    if (range_of(request).empty())
      return invalid("the end " + placement::quote(request.end()) +
                     " is not greater than the start " + placement::quote(request.start()));
    mkv::Call call;
    call.set_kind(mkv::Call::SCAN);
    call.set_key(request.start());
    *call.mutable_scan() = request;
    const WriteWindow::Pass pass = scans_.enter(yield, kScanWeightBytes, deadline);
    if (!pass) return failure_of(make_reply(mkv::Reply::EXHAUSTED, shed_write()));
    return read(yield, deadline, [&](Instant end) { return answer_of(route(yield, call, end)); });
  }

  Answer binlog(Yield& yield, mkv::BinlogRequest& request, Instant deadline) {
    mkv::Call call;
    call.set_kind(mkv::Call::BINLOG);
    call.set_key(request.key());
    *call.mutable_binlog() = request;
    return read(yield, deadline, [&](Instant end) { return answer_of(route(yield, call, end)); });
  }

  Answer locate(Yield& yield, mkv::GetRequest& request, Instant deadline) {
    return read(yield, deadline, [&](Instant) { return find_partitions(request); });
  }

  // The wait for room does not count for the time of an attempt.
  template <class Run>
  Answer read(Yield& yield, Instant deadline, const Run& run) {
    const Duration time = deadline - context_.world.clock.now();
    Room room;
    Answer answer = read_in_room(
        yield, context_.world, room, [&] { return run(context_.after(time)); },
        [](const Answer& one) { return one.message.size(); });
    answer.room = std::move(room);
    return answer;
  }

  // While the store is being created, the answer has no partitions.
  Answer find_partitions(const mkv::GetRequest& request) {
    mkv::Partitions found;
    if (!context_.registry().is_created()) return found;
    for (const Address& address : context_.node.options().other_client_addresses)
      found.set_control(text_of(address));
    found.set_is_planner_paused(context_.registry().state().planner() == mkv::PAUSED);
    Bytes key = request.key();
    do {
      key = (*found.add_partitions() = directory_.describe(key)).end();
    } while (!key.empty() &&
             found.partitions_size() < marks::limit("partition.short_location", kLocatedMax, 1));
    return found;
  }

  static mkv::Operation& add_operation(mkv::Call& call, mkv::Operation::Kind kind,
                                       const Bytes& key) {
    mkv::Operation& operation = *call.mutable_command()->add_operations();
    operation.set_kind(kind);
    operation.set_key(key);
    return operation;
  }

  mkv::Reply execute(Yield& yield, mkv::Call& call, Instant deadline) {
    if (call.command().operations().empty())
      return make_reply(mkv::Reply::INVALID, "the request has no keys");
    if (auto problem = pipeline::problem_of(call.command(), context_.options.functions))
      return make_reply(mkv::Reply::INVALID, *problem);
    call.set_kind(mkv::Call::REQUEST);
    call.set_key(call.command().operations(0).key());
    if (pipeline::only_reads(call.command())) return route(yield, call, deadline);
    const WriteWindow::Pass pass = window_.enter(yield, call.ByteSizeLong(), deadline);
    if (!pass) return make_reply(mkv::Reply::EXHAUSTED, shed_write());
    mkv::Reply reply = route(yield, call, deadline);
    if (reply.fate() == mkv::Reply::EXHAUSTED) WriteWindow::note_refusal(pass);
    return reply;
  }

  mkv::Reply route(Yield& yield, const mkv::Call& call, Instant deadline) {
    mkv::Reply reply = router_.try_here(yield, call, deadline);
    const bool forwards = context_.options.gateway || wants_forwarding(yield) ||
                          reply.response().partition().state() == mkv::PROXY;
    if (reply.fate() != mkv::Reply::ELSEWHERE || !forwards ||
        context_.world.clock.now() >= deadline)
      return reply;
    context_.world.trace.reached(kForwarded);
    reply = router_.send(yield, call, deadline);
    // A node that has just started may know no partition yet.
    if (!context_.options.gateway && directory_.group_of(call.key()))
      *reply.mutable_response()->mutable_partition() = directory_.describe(call.key());
    return reply;
  }

  static Answer answer_of(mkv::Reply reply) {
    if (reply.fate() == mkv::Reply::ELSEWHERE) {
      reply.mutable_response()->set_status(mkv::BAD_NODE);
    } else if (reply.fate() != mkv::Reply::DONE) {
      return failure_of(reply);
    }
    return reply.response();
  }

  static Answer answer_of_row(mkv::Reply reply) {
    mkv::Response& response = *reply.mutable_response();
    for (mkv::Row& row : *response.mutable_rows()) {
      if (row.absent()) response.set_status(mkv::NOT_FOUND);
      if (response.etag() == 0) response.set_etag(row.etag());
      response.set_value(std::move(*row.mutable_value()));
    }
    response.clear_rows();
    return answer_of(std::move(reply));
  }

  WriteWindow window_{context_.world};
  // An excess of scans would otherwise fill the partition's queue, which serves the oldest first
  // and refuses the rest so quickly that their clients repeat them many times.
  WriteWindow scans_{context_.world};
};

}  // namespace

std::unique_ptr<Service> make_data_service(Context& context, Directory& directory, Router& router,
                                           http2::Server& server) {
  return std::make_unique<DataService>(context, directory, router, server);
}

}  // namespace plumbline::partition
