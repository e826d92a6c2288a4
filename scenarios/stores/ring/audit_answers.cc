// The invariants of RingAudit about the answers of an owner. Each answer is judged alone, so that
// the other owners cannot make up for a wrong one.

#include <algorithm>

#include "nodes/ring/codec.h"
#include "scenarios/stores/ring/ring_audit.h"

namespace plumbline::scenarios {

void RingAudit::note_question(NodeId from, NodeId to, const ring::Message& request) {
  using enum ring::Message::Kind;
  if (request.kind == kCompare) return;
  const bool reads = request.kind == kGet || request.kind == kGetNoValue;
  const auto answer = reads ? kCopy : request.kind == kPull ? kPage : kStored;
  const auto [place, is_new] =
      questions_.try_emplace({from, to, request.stamp, request.call, answer});
  Question& question = place->second;
  if (!is_new) {
    if (request.entries.empty() || question.request.entries.empty()) return;
    const ring::Entry& first = question.request.entries.front();
    if (first.key != request.entries.front().key || first.copy != request.entries.front().copy) {
      object("honest-answers", from, "gives two requests one number, so their answers get mixed");
    }
    return;
  }
  const DiskMirror& disk = disks_[to];
  question.request = request;
  question.changes = disk.changes() - (disk.is_writing() ? 1 : 0);
  if (reads && disk.counts_in_quorums() && !disk.is_writing() &&
      disk.state().view == running_.at(from).node->local().state().view) {
    question.version = durable_version(to, request.entries.front().key);
  }
}

void RingAudit::check_answer(NodeId from, NodeId to, const ring::Message& answer) {
  using enum ring::Message::Kind;
  const auto asked = questions_.find({to, from, answer.stamp, answer.call, answer.kind});
  if (asked == questions_.end()) return;
  const Question& question = asked->second;
  if (answer.kind == kStored) {
    for (const ring::Entry& entry : question.request.entries) {
      answered_writes_.emplace(from, entry.copy.version);
    }
  }
  if (answer.refused || (answer.kind == kStored && question.request.entries.empty())) return;
  if (answer.stamp != running_.at(from).node->local().stamp()) {
    return object("honest-answers", from, "serves a request of another view");
  }
  if (answer.kind == kPage) return check_page(from, question, answer);
  check_vote(from);
  if (disks_[from].is_old_copy()) return;
  for (const auto& [key, copy] : question.request.entries) {
    if (answer.kind == kStored && durable_version(from, key) < copy.version) {
      object("honest-answers", from,
             "confirms " + name_copy(key, copy.version) + ", which is not on its disk");
    }
    if (answer.kind == kCopy && answer.entries.front().copy.version < question.version) {
      object("honest-answers", from,
             "answers a read with less than " + name_copy(key, question.version) +
                 ", which it had before");
    }
  }
}

// After a start, a node waits two intervals for the others to notice an old copy.
void RingAudit::check_vote(NodeId node) {
  const Running& running = running_.at(node);
  const ring::LocalKVRepo& local = running.node->local();
  if (!local.state().whole)
    object("honest-answers", node, "takes part in a quorum during a refill");
  if (cluster_.now() >= running.started + options_.interval) return;
  for (const NodeId witness : local.record().nodes()) {
    const auto& seen = disks_[witness].state().seen;
    const auto moment = seen.find(node);
    if (moment == seen.end() || moment->second.disk != local.state().past.disk) continue;
    if (moment->second.writes <= local.writes()) continue;
    object("old-copy-is-noticed", node,
           "serves an old copy without waiting for " + name_of(witness) + ", which has seen more");
  }
}

void RingAudit::check_page(NodeId node, const Question& question, const ring::Message& answer) {
  const ring::Message& request = question.request;
  for (const auto& [key, held] : disks_[node].copies()) {
    if (held.row < request.from || held.row >= answer.until || held.change > question.changes ||
        std::ranges::count(request.digests, held.digest) > 0 ||
        std::ranges::count(answer.entries, key, &ring::Entry::key) > 0) {
      continue;
    }
    return object("honest-answers", node,
                  "sends a page without " + name_copy(key, held.copy.version));
  }
}

// A key without a row stands for the floor.
RingAudit::Version RingAudit::durable_version(NodeId node, const Bytes& key) {
  const DiskMirror& disk = disks_[node];
  const std::optional<Bytes> row = disk.durable(ring::row_of(facts_of(key).position, key));
  if (!row) return {.time = disk.state().horizon.floor};
  return ring::decode_entry(*row)->copy.version;
}

}  // namespace plumbline::scenarios
