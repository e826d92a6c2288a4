#include "nodes/etcd/long_responses.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "network/etcd/admin.pb.h"
#include "network/http2/parts.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/auth/permissions.h"
#include "nodes/etcd/field_writer.h"
#include "nodes/etcd/frozen_readers.h"
#include "nodes/etcd/outline.h"
#include "nodes/etcd/range_response.h"
#include "nodes/etcd/response.h"
#include "nodes/fiber/read_in_room.h"
#include "nodes/storage/engine.h"
#include "nodes/world/memory_budget.h"

namespace plumbline::etcd {
namespace {

const trace::Probe kResponseInPieces{"mvcc.response_in_pieces", trace::Probe::Need::kOptional};

// So many responses can sort at a time.
constexpr std::uint64_t kLongResponsesAtOnce = 16;
constexpr std::uint64_t kLongResponseRoomMax = 32 << 20;
constexpr std::uint64_t kResponsePieceBytes = 256 << 10;
// Frozen records keep the engine's write buffers of their moment, and their space on the disk.
constexpr std::uint64_t kKeptBuffersMax = 16;
constexpr Duration kUnreadPieceTimeMax = seconds(60);

// Resets a call when the time has passed, unless this was destroyed before.
class DropAt {
 public:
  DropAt(Tasks& tasks, Instant end, http2::ServerCall& call)
      : tasks_(tasks), timer_(tasks.call_at(end, [&call] { call.drop(); })) {}
  ~DropAt() { tasks_.cancel_timer(timer_); }
  DropAt(const DropAt&) = delete;
  DropAt& operator=(const DropAt&) = delete;

 private:
  Tasks& tasks_;
  TimerId timer_;
};

backup::SlowReaders::Store store_of_responses(World& world, replica::Group& group) {
  backup::SlowReaders::Store store = store_of_readers(world, group);
  store.lacks_memory = [&group] {
    const storage::Engine* const engine = machine_of(group).engine();
    return engine != nullptr && engine->kept_buffers() > kKeptBuffersMax;
  };
  return store;
}

}  // namespace

// One response. When its call is over, no status reaches the client, so any may be returned.
class LongResponses::Sending {
 public:
  Sending(LongResponses& owner, Yield& yield, http2::ServerCall& call, Executor::Answer answer)
      : world_(owner.world_),
        group_(owner.group_),
        readers_(owner.readers_),
        yield_(yield),
        call_(call),
        answer_(std::move(answer)),
        whole_bytes_(marks::limit("etcd.short_response_piece",
                                  std::min(owner.whole_bytes_max(), 2 * kResponsePieceBytes), 1)),
        sort_bytes_(owner.whole_bytes_max()) {}

  http2::GrpcStatus run(const Request& request, bool is_stream) {
    is_stream_ = is_stream;
    room_ = call_.wait_for_room(yield_, whole_bytes_ + sort_bytes_);
    if (!room_) return {};
    if (http2::GrpcStatus status = freeze(request); !status.ok()) return status;
    Bytes whole;
    const bool is_short = is_write() || present_key_read_by(encode(request));
    if (!read(is_short ? ClientWork::kShort : ClientWork::kScan, [&] { whole = plan(request); }))
      return fail({http2::GrpcCode::kUnavailable, because(why::kDiskFailed, "cannot be read")});
    if (refusal_) return refuse();
    if (!response_->is_done()) return send_pieces();
    frozen_.reset();
    whole += header_at(group_, answer_.revision);
    call_.write(yield_, is_stream_ ? as_stream_message(whole) : std::move(whole), std::move(room_));
    return {};
  }

 private:
  bool is_write() const { return answer_.status.ok(); }
  const mvcc::Backend& records() const { return frozen_->state.records->backend(); }

  static Bytes as_stream_message(BytesView piece) {
    Bytes message;
    FieldWriter{&message}.bytes(etcdserverpb::RangeStreamResponse::kRangeResponseFieldNumber,
                                piece);
    return message;
  }

  // Clients repeat no call after UNKNOWN, and do not take it for a refusal.
  http2::GrpcStatus fail(const http2::GrpcStatus& problem) const {
    if (!is_write()) return {problem.code, "the response " + problem.message};
    return {http2::GrpcCode::kUnknown,
            "the write has taken effect at revision " + std::to_string(answer_.revision.value) +
                because(why::kHindered, ", but its response ") + problem.message};
  }

  http2::GrpcStatus refuse() const {
    if (*refusal_ == mvcc::Refusal::kResponseTooLarge) {
      return fail({http2::GrpcCode::kResourceExhausted,
                   "exceeds the 2 GiB of a message; read the keys in pages with a limit, or with "
                   "RangeStream"});
    }
    return is_write() ? fail({.message = "needs a revision that has been compacted"})
                      : grpc_status(*refusal_);
  }

  // A read is executed again, in a state that is at least as new, and so with its rights.
  http2::GrpcStatus freeze(const Request& request) {
    const Machine& machine = machine_of(group_);
    if (machine.revision() < answer_.revision)
      return fail({http2::GrpcCode::kUnavailable, "needs data that this member has lost"});
    if (!is_write()) {
      const access::Caller caller = decode_origin(request.origin).caller;
      if (const auto denial = check_permissions(machine.accounts(), caller, request, nullptr))
        return grpc_status(*denial);
    }
    frozen_ = std::move(answer_.pin);
    while (frozen_ && frozen_->state.index < answer_.index) frozen_ = frozen_->next;
    if (frozen_) return {};
    const auto present = std::make_shared<HistoryPin>();
    present->state.records = machine.freeze_shown(call_.cancellation());
    frozen_ = present;
    return {};
  }

  // False: the records have failed, or the call is over.
  bool read(ClientWork kind, UniqueFunction<void()> work) {
    const fiber::Lock lock(frozen_->reading, yield_);
    if (!world_.workers.run_for_client(yield_, kind, call_.cancellation(), std::move(work)))
      return false;
    const Status status = frozen_->state.records->status();
    if (!status && !is_abandoned(status.error())) group_.report_damage(status.error());
    return status.ok();
  }

  // On a worker. Returns the whole response if it is short enough.
  Bytes plan(const Request& request) {
    std::int64_t compacted = frozen_->state.compacted;
    if (!frozen_->state.index) {
      // The store only reads.
      mvcc::Store store(const_cast<mvcc::Backend&>(records()));
      compacted = store.compacted();
      if (!is_write()) {
        answer_.revision = store.revision();
        if (!take(outline_read(store, request), answer_.response)) return {};
      }
    }
    const std::uint64_t most = is_stream_ ? mvcc::Reading::kUnlimited : kResponseBytesMax;
    if (!take(OutlinedResponse::plan(records(), compacted, answer_.response, most, sort_bytes_),
              response_) ||
        response_->size() > whole_bytes_) {
      return {};
    }
    return response_->read(records(), response_->size(), sort_bytes_);
  }

  template <class Value, class Into>
  bool take(mvcc::Answer<Value> answer, Into& into) {
    if (const auto* const refusal = std::get_if<mvcc::Refusal>(&answer)) {
      refusal_ = *refusal;
    } else {
      into = std::get<Value>(std::move(answer));
    }
    return !refusal_;
  }

  http2::GrpcStatus send_pieces() {
    world_.trace.reached(kResponseInPieces);
    room_.reset();
    reader_ = readers_.add([this] { call_.drop(); });
    // The JSON gateway needs the header first, and a stream has it in its last message.
    const Bytes header = header_at(group_, answer_.revision);
    bool goes_on = is_stream_ ||
                   (http2::begin_long_message(yield_, call_, header.size() + response_->size()) &&
                    write({header}));
    while (goes_on && !response_->is_done()) {
      marks::may_stall(yield_, "etcd.response_piece");
      HeldBytes piece;
      goes_on = read_piece(piece);
      if (is_stream_)
        piece.bytes = as_stream_message(response_->is_done() ? piece.bytes + header : piece.bytes);
      goes_on = goes_on && (piece.bytes.empty() || write(std::move(piece)));
    }
    if (!goes_on && !call_.over()) call_.drop();  // no status may follow a part of a message
    return {};
  }

  // A piece has at least one key. With spare room, it is read while the one before it leaves.
  bool read_piece(HeldBytes& piece) {
    const std::uint64_t piece_bytes = whole_bytes_ / 2;
    const std::uint64_t most =
        std::min(response_->size(), std::max(piece_bytes, response_->longest_key()));
    if (!has_spare_room(world_, most)) wait_for_client();
    std::uint64_t sort_bytes = response_->sorts() ? sort_bytes_ : 0;
    const std::uint64_t run_bytes = room_ ? room_->bytes() : 0;
    // Four times the memory makes a quarter of the scans.
    if (has_spare_room(world_, most + 4 * sort_bytes - run_bytes)) sort_bytes *= 4;
    if (!take_room(most + std::max(sort_bytes, run_bytes))) return false;
    std::uint64_t kept = 0;
    const bool is_read = read(ClientWork::kScan, [&] {
      piece.bytes = response_->read(records(), piece_bytes, sort_bytes);
      kept = std::min(response_->run_bytes(), 4 * sort_bytes_);
    });
    piece.room = std::exchange(room_, nullptr);
    piece.room->resize(std::min<std::uint64_t>(piece.bytes.size(), piece.room->bytes()));
    if (kept != 0 && (kept <= piece_bytes || has_spare_room(world_, kept)))
      room_ = memory_of(world_)->try_take(MemoryUse::kAnswer, kept);
    if (!room_) response_->forget_run();
    return is_read;
  }

  // Responses that wait take turns, piece by piece. None may hold room meanwhile.
  bool take_room(std::uint64_t bytes) {
    room_.reset();
    room_ = memory_of(world_)->try_take(MemoryUse::kAnswer, bytes);
    if (room_) return !call_.over();
    response_->forget_run();
    wait_for_client();
    room_ = call_.wait_for_room(yield_, bytes);
    return room_ != nullptr;
  }

  void wait_for_client() {
    const DropAt limit(world_.tasks, world_.clock.now() + kUnreadPieceTimeMax, call_);
    reader_->begin_wait();
    call_.wait_until_writable(yield_);
    reader_->end_wait();
  }

  bool write(HeldBytes bytes) {
    wait_for_client();
    SharedBytes piece = std::make_shared<HeldBytes>(std::move(bytes));
    return is_stream_ ? call_.write_shared(yield_, {std::move(piece)})
                      : http2::continue_long_message(yield_, call_, std::move(piece));
  }

  World& world_;
  replica::Group& group_;
  backup::SlowReaders& readers_;
  Yield& yield_;
  http2::ServerCall& call_;
  Executor::Answer answer_;
  const std::uint64_t whole_bytes_;
  const std::uint64_t sort_bytes_;
  bool is_stream_ = false;
  Room room_;  // between two pieces: of the keys that are sorted already
  std::shared_ptr<backup::KeptReader> reader_;
  std::shared_ptr<const HistoryPin> frozen_;
  std::optional<OutlinedResponse> response_;
  std::optional<mvcc::Refusal> refusal_;
};

LongResponses::LongResponses(World& world, replica::Group& group, std::uint64_t bytes)
    : world_(world),
      group_(group),
      bytes_(bytes),
      readers_(world, store_of_responses(world, group)) {}

// The other half of the room is for sorting.
std::uint64_t LongResponses::whole_bytes_max() const {
  const std::uint64_t share = memory_of(world_)->share(MemoryUse::kAnswer);
  return (bytes_ != 0 ? bytes_ : std::min(share / kLongResponsesAtOnce, kLongResponseRoomMax)) / 2;
}

http2::GrpcStatus LongResponses::send(Yield& yield, http2::ServerCall& call, const Request& request,
                                      Executor::Answer answer, bool is_stream) {
  return Sending(*this, yield, call, std::move(answer)).run(request, is_stream);
}

}  // namespace plumbline::etcd
