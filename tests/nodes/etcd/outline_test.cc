#include "nodes/etcd/outline.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <variant>

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/state/memory_machine.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/codec.h"

namespace plumbline::etcd::outline_test {
namespace {

namespace pb = etcdserverpb;

constexpr FillLimits kAmple{1 << 20, 1 << 20};

int draw(int count) { return *rc::gen::resize(100, rc::gen::inRange(0, count)); }
Bytes draw_key() { return {static_cast<char>('a' + draw(8))}; }
Bytes draw_end() { return draw(3) == 0 ? Bytes() : draw(2) == 0 ? Bytes(1, '\0') : draw_key(); }

void draw_range(pb::RangeRequest& range) {
  range.set_key(draw_key());
  range.set_range_end(draw_end());
  range.set_limit(draw(3));
  range.set_revision(draw(4) == 0 ? draw(5) : 0);
  range.set_keys_only(draw(4) == 0);
  range.set_count_only(draw(8) == 0);
  range.set_min_mod_revision(draw(4));
  if (draw(2) == 0) return;
  range.set_sort_order(static_cast<pb::RangeRequest::SortOrder>(draw(3)));
  range.set_sort_target(static_cast<pb::RangeRequest::SortTarget>(draw(5)));
}

pb::TxnRequest draw_txn(int depth) {
  pb::TxnRequest txn;
  if (draw(2) == 0) txn.add_compare()->set_key(draw_key());
  for (int count = draw(8); count > 0; --count) {
    pb::RequestOp& one = draw(4) == 0 ? *txn.add_failure() : *txn.add_success();
    const int kind = draw(depth > 0 ? 8 : 7);
    if (kind < 3) {
      draw_range(*one.mutable_request_range());
    } else if (kind < 6) {
      one.mutable_request_put()->set_key(draw_key());
      one.mutable_request_put()->set_value(Bytes(draw(200), 'v'));
      one.mutable_request_put()->set_prev_kv(draw(2) == 0);
    } else if (kind == 6) {
      one.mutable_request_delete_range()->set_key(draw_key());
      one.mutable_request_delete_range()->set_range_end(draw_end());
      one.mutable_request_delete_range()->set_prev_kv(draw(2) == 0);
    } else {
      *one.mutable_request_txn() = draw_txn(depth - 1);
    }
  }
  return txn;
}

Bytes read_in_pieces(const mvcc::Backend& records, BytesView outline) {
  const int sort_bytes = draw(600);
  auto response = std::get<OutlinedResponse>(
      OutlinedResponse::plan(records, -1, outline, kAmple.response_bytes, sort_bytes));
  Bytes whole;
  while (!response.is_done()) {
    whole += response.read(records, draw(400), sort_bytes);
    if (draw(3) != 0) continue;
    response.forget_run();
    RC_ASSERT(response.run_bytes() == 0U);
  }
  RC_ASSERT(whole.size() == response.size());
  return whole;
}

RC_GTEST_PROP(Outlines, OfReadsGiveTheWholeResponseInAnyPieces, ()) {
  mvcc::MemoryBackend records;
  mvcc::Store store(records);
  for (int i = 0; i < 30; ++i) {
    const Bytes write = draw_txn(0).SerializeAsString();
    execute(store, {Method::kTxn, write});
    pb::RangeRequest range;
    draw_range(range);
    range.set_limit(draw(2) * draw(8));
    const Bytes message = range.SerializeAsString();
    const Request request{Method::kRange, message};
    const machine::Answer wanted = *execute(store, request);
    const mvcc::Answer<Bytes> outline = outline_read(store, request);
    RC_ASSERT(status_of(wanted).ok() == (outline.index() == 0));
    if (outline.index() == 0)
      RC_ASSERT(read_in_pieces(records, std::get<Bytes>(outline)) == *wanted.value);
  }
}

RC_GTEST_PROP(Outlines, AreFilledToTheWholeResponseAlsoAfterLaterWrites, ()) {
  mvcc::MemoryBackend whole_records;
  mvcc::MemoryBackend records;
  mvcc::Store whole(whole_records);
  mvcc::Store store(records);
  std::vector<std::pair<Bytes, Bytes>> outlines;
  for (int i = 0; i < 15; ++i) {
    const Bytes message = draw_txn(2).SerializeAsString();
    const Request request{Method::kTxn, message};
    if (review(request).refusal) continue;
    const machine::Answer wanted = *execute(whole, request);
    const machine::Answer answer = *execute(store, request, draw(1000));
    RC_ASSERT(store.digest() == whole.digest());
    RC_ASSERT(is_outline(answer) || answer == wanted);
    if (is_outline(answer)) outlines.emplace_back(*answer.value, *wanted.value);
  }
  for (const auto& [outline, wanted] : outlines) {
    RC_ASSERT(std::get<Bytes>(fill_outline(records, -1, outline, kAmple)) == wanted);
    RC_ASSERT(read_in_pieces(records, outline) == wanted);
    RC_ASSERT(fill_outline(records, -1, outline, {wanted.size() - 1, 1 << 20}).index() == 1U);
  }
}

// A machine with one key of 1 MB, and with session 1.
class LongAnswers : public ::testing::Test {
 protected:
  LongAnswers() {
    apply({Method::kMapCommand,
           replica::encode(replica::Command{.kind = replica::CommandKind::kOpenSession}).view()});
    pb::PutRequest put;
    put.set_key("long");
    put.set_value(Bytes(1'000'000, 'v'));
    apply({Method::kPut, put.SerializeAsString()});
  }
  machine::Answer apply(const Request& request) {
    index_ = index_.next();
    return *machine_.apply(Yield::never(), index_, encode(request));
  }
  machine::Answer write(int ranges, const Origin& origin = {}) {
    pb::TxnRequest txn;
    txn.add_success()->mutable_request_put()->set_key("short");
    for (int i = 0; i < ranges; ++i) txn.add_success()->mutable_request_range()->set_key("long");
    return apply({Method::kTxn, txn.SerializeAsString(), encode(origin)});
  }
  static Origin attempt(std::uint64_t sequence, bool is_binding) {
    return {.attempt = {SessionId(1), Sequence(sequence), Sequence(1)}, .is_binding = is_binding};
  }

  MemoryMachine machine_;
  LogIndex index_;
};

TEST_F(LongAnswers, StayShortInSessionsAndIgnoreTheRequestOfARetry) {
  const machine::Answer first = write(127, attempt(1, true));
  EXPECT_LT(first.value->size(), 4096U);
  EXPECT_EQ(write(1, attempt(1, true)), first);
}

TEST_F(LongAnswers, FillTheSessionsOfProtocol1AsBefore) {
  EXPECT_TRUE(is_outline(write(1, attempt(1, false))));
  EXPECT_GT(write(1, attempt(1, false)).value->size(), 1'000'000U);
  EXPECT_TRUE(is_outline(write(127, attempt(2, false))));
  EXPECT_EQ(write(1, attempt(1, false)).outcome, machine::Outcome::kSessionUnknown);
  EXPECT_EQ(write(127, attempt(2, false)).outcome, machine::Outcome::kSessionUnknown);
}

TEST_F(LongAnswers, OutliveACompactionOnlyWithAPin) {
  const auto pin = machine_.pin_history();
  const Bytes outline = *write(1).value;
  pb::CompactionRequest compaction;
  compaction.set_revision(mvcc::number_of(machine_.revision()));
  apply({Method::kCompact, compaction.SerializeAsString()});
  const mvcc::Backend& frozen = pin->state.records->backend();
  EXPECT_GT(std::get<Bytes>(fill_outline(frozen, pin->state.compacted, outline, kAmple)).size(),
            1'000'000U);
  EXPECT_EQ(std::get<mvcc::Refusal>(fill_outline(frozen, machine_.compacted(), outline, kAmple)),
            mvcc::Refusal::kCompacted);
}

TEST_F(LongAnswers, KeptValuesFillABatch) {
  pb::PutRequest put;
  put.set_key("long");
  put.set_ignore_value(true);
  for (int i = 0; i < 8; ++i) apply({Method::kPut, put.SerializeAsString()});
  EXPECT_TRUE(machine_.is_batch_full());
  EXPECT_TRUE(machine_.end_batch(Yield::never(), index_).ok());
  EXPECT_FALSE(machine_.is_batch_full());
}

}  // namespace
}  // namespace plumbline::etcd::outline_test
