#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "network/http2/session.h"
#include "nodes/fiber/lendable_stream.h"
#include "nodes/fiber/loan.h"

namespace plumbline::http2 {

class Connection;

// A server's Session while a connection thread runs it. The calls stay on the loop, and so does
// each decision about memory: the thread reports what the session needs, and the loop answers.
//
// The loop knows how much is unread only as of the last report, so it never thinks less.
class SessionLoan final : public Loan, private CallRooms {
 public:
  // REQUIRES: Session::can_move().
  SessionLoan(std::shared_ptr<Connection> connection, LendableStream& stream);

  // Calls `command` with the session on its thread. It must not own anything of the loop.
  template <class Command>
  void run(Command command) {
    send_to_thread(
        [command = std::move(command)](Loan& loan) mutable { command(of(loan).session_); });
  }
  // As the functions of Session.
  void send(CallId call, Bytes message);
  void send_piece(CallId call, Piece piece);
  std::size_t unread() const { return queued_ - left_; }
  std::uint64_t sent() const { return sent_; }
  // The budget may have granted the room of a long message.
  void ask_again();
  // Of the messages that a call was receiving when it ended.
  void free_rooms(CallId call);

 private:
  using Note = UniqueFunction<void(SessionLoan&)>;
  // What has happened on the thread since the last one.
  struct Report {
    std::vector<Note> notes;  // come before the events
    std::vector<Event> events;
  };
  struct Progress {
    std::uint64_t left = 0;  // bytes of messages that were sent or dropped
    std::uint64_t sent = 0;
    std::size_t written = 0;  // since the last progress
    bool is_over = false;
  };

  static SessionLoan& of(Loan& loan) { return static_cast<SessionLoan&>(loan); }

  // -- On the loop.
  void take(Report report, std::size_t received);
  void take(Event event);
  void take(const Progress& progress);
  void take_unreserved(CallId call, std::size_t bytes, bool is_small_message);
  void on_return(bool has_ended) override;

  // -- On the thread.
  SessionMemory memory_on_thread();
  void note(Note note);
  // Its destruction passes `held` back to the loop.
  template <class T>
  std::shared_ptr<T> borrow(std::shared_ptr<T> held);
  void report(std::size_t received);
  void arm_timer();

  std::size_t input_bytes_max() const override;
  void receive(BytesView bytes) override;
  void end_input() override;
  void lose() override;
  Bytes take_output() override;
  void pause_output(std::size_t blocked) override;
  bool can_park() const override { return session_.can_move(); }
  void on_park() override;

  bool charge_unreserved(CallId call, std::size_t bytes, bool is_small_message) override;
  void shrink_unreserved(CallId call, std::size_t bytes) override;
  bool is_unreserved_budget_low() const override { return !may_read_unreserved_; }
  bool ask(CallId call, std::size_t bytes) override;
  Room take(CallId) override { return nullptr; }  // the loop adds it to the event
  void release(CallId call) override;

  const Clock& clock_;

  // Of the loop.
  const std::shared_ptr<Connection> connection_;
  LendableStream& stream_;
  std::uint64_t queued_ = 0;  // bytes of messages
  std::uint64_t left_ = 0;
  std::uint64_t sent_;
  std::optional<std::pair<CallId, std::size_t>> waiting_;  // for room of this size
  std::set<CallId> refused_;                               // in the report that the loop is taking
  std::map<std::pair<CallId, Stall>, std::shared_ptr<void>> stalls_;

  // Of the thread.
  alignas(64) Session& session_;
  std::vector<Note> notes_;
  std::uint64_t taken_ = 0;  // bytes of messages
  Progress progress_;        // as last reported
  std::size_t written_ = 0;
  CallId asked_ = 0;
  CallId granted_ = 0;
  // While all calls wait for room, the loop permits each further read (Session::wants_input).
  bool may_read_unreserved_ = false;
  TimerId timer_;
  Instant timer_at_ = Instant::never();
};

}  // namespace plumbline::http2
