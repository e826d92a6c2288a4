#include "nodes/replica/stamp_codec.h"

#include <google/protobuf/io/coded_stream.h>

#include <cstdint>

#include "network/wire/messages.pb.h"
#include "nodes/base/little_endian.h"

namespace plumbline::replica {
namespace {

// Of a field with a length.
constexpr std::uint8_t kStampTag = wire::PeerMessage::kStampFieldNumber << 3 | 2;
constexpr std::size_t kMarkBytes = 20;

void append_mark(Bytes& bytes, const witness::Mark& mark) {
  append_number(bytes, mark.replica.value);
  append_number(bytes, mark.start.number);
  append_number(bytes, mark.start.token);
  append_number(bytes, mark.synced);
}

witness::Mark mark_at(BytesView bytes, std::size_t at) {
  return {number_at<ReplicaId>(bytes, at),
          {number_at<std::uint32_t>(bytes, at + 4), number_at<std::uint32_t>(bytes, at + 8)},
          number_at<std::uint64_t>(bytes, at + 12)};
}

// Removes the encoded stamp from `payload`, and returns it. Empty if there is none.
BytesView cut_stamp(BytesView& payload) {
  google::protobuf::io::CodedInputStream head(reinterpret_cast<const std::uint8_t*>(payload.data()),
                                              static_cast<int>(payload.size()));
  std::uint32_t size = 0;
  if (head.ReadTag() != kStampTag || !head.ReadVarint32(&size)) return "";
  const BytesView rest = payload.substr(static_cast<std::size_t>(head.CurrentPosition()));
  if (size > rest.size()) return "";
  payload = rest.substr(size);
  return rest.substr(0, size);
}

}  // namespace

Bytes put_stamp(const witness::Stamp& stamp, BytesView message) {
  wire::PeerMessage carrier;
  wire::Stamp& out = *carrier.mutable_stamp();
  out.set_protocol(stamp.protocol);
  out.set_identity(stamp.identity.value);
  out.set_life(stamp.life);
  out.set_term(stamp.claim.term.value);
  out.set_commit(stamp.claim.commit.value);
  out.set_commit_term(stamp.claim.commit_term.value);
  out.set_configuration(stamp.claim.configuration);
  out.set_leads(stamp.leads);
  out.set_returns(stamp.returns);
  out.set_asks(stamp.asks);
  out.set_next_id(stamp.next_id.value);
  out.set_is_committed(stamp.is_committed);
  out.set_lacks_starts(stamp.lacks_starts);
  out.set_heard_life(stamp.heard_life);
  out.set_seat(stamp.seat.value);
  out.set_contradicts(stamp.contradicts);
  Bytes& marks = *out.mutable_marks();
  marks.reserve((1 + stamp.marks.size()) * kMarkBytes);
  append_mark(marks, stamp.own);
  for (const witness::Mark& mark : stamp.marks) append_mark(marks, mark);
  Bytes payload;
  payload.reserve(carrier.ByteSizeLong() + message.size());
  carrier.AppendToString(&payload);
  payload += message;
  return payload;
}

std::optional<witness::Stamp> take_stamp(BytesView& payload) {
  BytesView rest = payload;
  const BytesView bytes = cut_stamp(rest);
  wire::Stamp in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || in.marks().empty() ||
      in.marks().size() % kMarkBytes != 0) {
    return std::nullopt;
  }
  witness::Stamp stamp{
      .protocol = in.protocol(),
      .identity = raft::GroupIdentity(in.identity()),
      .life = in.life(),
      .own = mark_at(in.marks(), 0),
      .claim = {Term(in.term()), LogIndex(in.commit()), Term(in.commit_term()), in.configuration()},
      .leads = in.leads(),
      .returns = in.returns(),
      .asks = in.asks(),
      .next_id = ReplicaId(in.next_id()),
      .is_committed = in.is_committed(),
      .lacks_starts = in.lacks_starts(),
      .heard_life = in.heard_life(),
      .seat = ReplicaId(in.seat()),
      .contradicts = in.contradicts()};
  for (std::size_t at = kMarkBytes; at < in.marks().size(); at += kMarkBytes) {
    stamp.marks.push_back(mark_at(in.marks(), at));
  }
  payload = rest;
  return stamp;
}

BytesView without_stamp(BytesView payload) {
  cut_stamp(payload);
  return payload;
}

}  // namespace plumbline::replica
