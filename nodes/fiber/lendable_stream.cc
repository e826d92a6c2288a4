#include "nodes/fiber/lendable_stream.h"

#include <utility>

#include "nodes/base/assert.h"
#include "nodes/fiber/loan.h"
#include "nodes/world/memory_budget.h"

namespace plumbline {
namespace {

// In each direction, a thread is so far ahead of the loop or behind it. Each side confirms half of
// that at a time, so most requests need no confirmation.
constexpr std::size_t kAheadBytes = MemoryBudget::kBufferBytes;
constexpr std::size_t kConfirmedBytes = kAheadBytes / 2;
constexpr std::size_t kLentWriteBytes = 64u << 10;

class OpenCall {
 public:
  explicit OpenCall(int& calls) : calls_(calls) { ++calls_; }
  ~OpenCall() { --calls_; }
  OpenCall(const OpenCall&) = delete;
  OpenCall& operator=(const OpenCall&) = delete;

 private:
  int& calls_;
};

}  // namespace

// Passes plain bytes in both directions.
class LendableStream::LoanOfBytes final : public Loan {
 public:
  explicit LoanOfBytes(LendableStream& owner)
      : Loan(owner.threads_, *owner.inner_),
        owner_(&owner),
        window_(kAheadBytes - owner.input_.size()) {}

  static LoanOfBytes& of(Loan& loan) { return static_cast<LoanOfBytes&>(loan); }

  void send(BytesView piece) {
    send_to_thread([bytes = Bytes(piece)](Loan& loan) mutable {
      Bytes& queued = of(loan).queued_;
      queued = queued.empty() ? std::move(bytes) : std::move(queued) + bytes;
    });
  }
  void confirm_input(std::size_t bytes) {
    send_to_thread([bytes](Loan& loan) { of(loan).window_ += bytes; });
  }
  void outlive_owner() {
    orphan_ = std::move(std::exchange(owner_, nullptr)->inner_);
    abandon();
  }

 private:
  void on_return(bool has_ended) override {
    if (owner_ != nullptr) owner_->take_back(has_ended);
  }

  void take_input(BytesView bytes) {
    if (owner_ == nullptr) return;
    owner_->input_.append(bytes);
    owner_->has_input_.set();
    // A long request would need a turn of the loop for each window.
    if (bytes.size() > kConfirmedBytes) recall();
  }

  void confirm_output(std::size_t bytes) {
    if (owner_ == nullptr) return;
    owner_->unsent_ -= bytes;
    owner_->has_sent_.set();
  }

  std::size_t input_bytes_max() const override { return window_; }

  void receive(BytesView piece) override {
    window_ -= piece.size();
    send_to_loop([bytes = Bytes(piece)](Loan& loan) { of(loan).take_input(bytes); });
  }

  void lose() override { queued_.clear(); }

  Bytes take_output() override {
    taken_output_ += queued_.size();
    return std::exchange(queued_, {});
  }

  void pause_output(std::size_t blocked) override {
    const std::size_t sent = taken_output_ - blocked;
    if (sent < kConfirmedBytes) return;
    taken_output_ -= sent;
    send_to_loop([sent](Loan& loan) { of(loan).confirm_output(sent); });
  }

  // Of the loop.
  LendableStream* owner_;           // null when it is destroyed
  std::unique_ptr<Stream> orphan_;  // its stream then

  // Of the thread.
  alignas(64) std::size_t window_;
  Bytes queued_;
  std::size_t taken_output_ = 0;  // and not confirmed
};

std::unique_ptr<Stream> LendableStream::wrap(World& world, std::unique_ptr<Stream> stream) {
  ConnectionThreads* const threads = world.connection_threads;
  const bool can_move = dynamic_cast<MovableStream*>(stream.get()) != nullptr;
  if (threads == nullptr || threads->count() == 0 || !can_move) return stream;
  return std::make_unique<LendableStream>(*threads, std::move(stream));
}

LendableStream::LendableStream(ConnectionThreads& threads, std::unique_ptr<Stream> inner)
    : threads_(threads),
      inner_(std::move(inner)),
      movable_(dynamic_cast<MovableStream&>(*inner_)),
      origin_(origin_of(*inner_)) {}

LendableStream::~LendableStream() {
  PLUMB_ASSERT(loan_ == nullptr || !is_controlled_, "a protocol's loan keeps its stream alive");
  if (loan_ != nullptr) LoanOfBytes::of(*loan_).outlive_owner();
}

// The end of the input arrives only on the loop, and so after all output has left the thread. A
// caller that has finished writing may then destroy the stream without a loss.
Result<std::size_t> LendableStream::read_or_rest(Yield& yield, std::span<char> into) {
  if (was_reset_ && (loan_ != nullptr || !input_.empty())) return Errc::kReset;
  if (!input_.empty()) return take_input(into);
  if (loan_ != nullptr) {
    has_input_.rest(yield);
    return std::size_t{0};
  }
  const OpenCall call(open_calls_);
  Result<std::size_t> size = inner_->read_or_rest(yield, into);
  if (!yield.rests() && (!size || *size == 0)) has_ended_ = true;
  return size;
}

std::size_t LendableStream::take_input(std::span<char> into) {
  const std::size_t size = input_.copy(into.data(), into.size());
  input_.erase(0, size);
  if (input_.empty() && input_.capacity() > kConfirmedBytes) Bytes().swap(input_);
  taken_input_ += size;
  if (loan_ != nullptr && taken_input_ >= kConfirmedBytes)
    LoanOfBytes::of(*loan_).confirm_input(std::exchange(taken_input_, 0));
  return size;
}

Status LendableStream::write(Yield& yield, BytesView bytes) {
  if (!is_controlled_) {
    note_answer();
    if (should_leave()) lend(std::make_unique<LoanOfBytes>(*this));
  }
  while (loan_ != nullptr) {
    if (was_reset_) return Errc::kReset;
    if (unsent_ > kAheadBytes) {
      has_sent_.clear();
      has_sent_.wait(yield);
    } else if (bytes.empty()) {
      return {};
    } else {
      const BytesView piece = bytes.substr(0, kLentWriteBytes);
      LoanOfBytes::of(*loan_).send(piece);
      unsent_ += piece.size();
      bytes.remove_prefix(piece.size());
    }
  }
  const OpenCall call(open_calls_);
  Status written = inner_->write(yield, bytes);
  if (!written) has_ended_ = true;
  return written;
}

void LendableStream::finish_writing() {
  has_ended_ = has_finished_ = true;
  if (loan_ == nullptr) {
    inner_->finish_writing();
  } else {
    loan_->recall();
  }
}

void LendableStream::reset() {
  has_ended_ = true;
  if (std::exchange(was_reset_, true)) return;
  if (loan_ == nullptr) {
    inner_->reset();
  } else {
    loan_->reset();
  }
  has_input_.set();
  has_sent_.set();
}

std::string LendableStream::peer_name() const {
  return loan_ == nullptr ? peer_name_of(*inner_) : peer_name_;
}

void LendableStream::note_answer() {
  wants_thread_ = threads_.note_answer(answers_, loan_ != nullptr);
  if (loan_ != nullptr && !wants_thread_) loan_->recall();
}

bool LendableStream::should_leave() const {
  return wants_thread_ && loan_ == nullptr && !has_ended_ && open_calls_ == 0 &&
         movable_.can_leave();
}

void LendableStream::lend(std::unique_ptr<Loan> loan) {
  PLUMB_ASSERT(should_leave());
  peer_name_ = peer_name_of(*inner_);
  taken_input_ = unsent_ = 0;
  loan_ = loan.get();
  Loan::begin(std::move(loan));
}

void LendableStream::take_back(bool has_ended) {
  loan_ = nullptr;
  has_ended_ = has_ended_ || has_ended;
  if (has_finished_) inner_->finish_writing();
  has_input_.set();
  has_sent_.set();
}

}  // namespace plumbline
