#include "nodes/controller/intake.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/controller/router.h"

namespace plumbline::controller {
namespace {

class CountedStream final : public Stream {
 public:
  CountedStream(std::unique_ptr<Stream> stream, std::shared_ptr<std::size_t> all)
      : stream_(std::move(stream)), all_(std::move(all)) {}
  ~CountedStream() override { set_received(0); }
  CountedStream(const CountedStream&) = delete;
  CountedStream& operator=(const CountedStream&) = delete;

  Result<std::size_t> read(Yield& yield, std::span<char> into) override {
    if (std::exchange(is_answered_, false)) set_received(0);
    Result<std::size_t> size = stream_->read(yield, into);
    if (!size || is_closing_) return size;
    set_received(received_ + *size);
    if (*all_ <= Intake::kBytesMax) return size;
    set_received(0);
    const Refusal refusal{503, "the requests of all clients exceed " +
                                   std::to_string(Intake::kBytesMax) +
                                   " bytes; repeat this one later"};
    const Status sent = stream_->write(yield, http1::encode(refuse(refusal), "", /*last=*/true));
    if (!sent) return sent.error();
    return std::size_t{0};  // the server drops an incomplete request without an answer
  }
  Status write(Yield& yield, BytesView bytes) override {
    is_answered_ = true;
    return stream_->write(yield, bytes);
  }
  // The server drops what it reads after this.
  void finish_writing() override {
    is_closing_ = true;
    set_received(0);
    stream_->finish_writing();
  }
  void reset() override { stream_->reset(); }

 private:
  void set_received(std::size_t bytes) {
    *all_ -= std::max(received_, Intake::kUncountedBytes) - Intake::kUncountedBytes;
    received_ = bytes;
    *all_ += std::max(received_, Intake::kUncountedBytes) - Intake::kUncountedBytes;
  }

  const std::unique_ptr<Stream> stream_;
  const std::shared_ptr<std::size_t> all_;
  std::size_t received_ = 0;  // of this request
  bool is_answered_ = false;
  bool is_closing_ = false;
};

}  // namespace

std::unique_ptr<Stream> Intake::count(std::unique_ptr<Stream> stream) {
  return std::make_unique<CountedStream>(std::move(stream), bytes_);
}

}  // namespace plumbline::controller
