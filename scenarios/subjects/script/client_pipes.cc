#include "scenarios/subjects/script/client_pipes.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>

namespace plumbline::harness {

Result<std::unique_ptr<ClientPipes>> ClientPipes::open(real::EventLoop& loop,
                                                       ChildOptions& options) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return system_failure("cannot open a pipe");
  std::unique_ptr<ClientPipes> pipes(new ClientPipes(loop, ends[0]));
  Descriptor its_output(ends[1]);
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return system_failure("cannot open a pipe");
  pipes->ends_ = std::make_shared<std::pair<Descriptor, Descriptor>>(Descriptor(ends[0]),
                                                                     std::move(its_output));
  pipes->input_ = Descriptor(ends[1]);
  for (const int ours : {pipes->input_.get(), pipes->output_.native_handle()}) {
    ::fcntl(ours, F_SETFL, O_NONBLOCK);
    ::fchmod(ours, 0666);  // a client may open /dev/stdin as another user
  }
  options.input = pipes->ends_->first.get();
  options.channel = pipes->ends_->second.get();
  return pipes;
}

void ClientPipes::send(const std::string& line) {
  [[maybe_unused]] const ssize_t written = ::write(input_.get(), line.data(), line.size());
}

bool ClientPipes::has_read_all() const {
  int unread = 0;
  return ::ioctl(ends_->first.get(), FIONREAD, &unread) == 0 && unread == 0;
}

std::optional<std::string> ClientPipes::receive(Yield& yield, Tasks& tasks, Instant deadline) {
  constexpr std::size_t kLineBytesMax = 16 << 20;
  for (std::array<char, 4096> part{}; received_.size() < kLineBytesMax;) {
    const ssize_t count = ::read(output_.native_handle(), part.data(), part.size());
    if (count > 0) {
      const std::string_view more(part.data(), static_cast<std::size_t>(count));
      const std::size_t whole = more.rfind('\n') + 1;
      if (whole > 0)
        return std::exchange(received_, more.substr(whole)).append(more.substr(0, whole));
      received_.append(more);
      continue;
    }
    const auto has_more = std::make_shared<fiber::Event>();
    if (count < 0) {
      output_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                         [waiting = std::weak_ptr(has_more)](auto /*failed*/) {
                           if (const auto event = waiting.lock()) event->set();
                         });
    }
    if (has_more->wait_until(yield, tasks, deadline)) continue;
    output_.cancel();
    return std::nullopt;
  }
  return std::exchange(received_, {});
}

}  // namespace plumbline::harness
