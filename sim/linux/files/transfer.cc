#include "sim/linux/files/transfer.h"

#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstddef>

namespace plumbline::supervisor {

std::vector<Buffer> load_buffers(const Thread& thread, Word address, Word count) {
  fail_unless(count <= IOV_MAX, EINVAL);
  std::vector<Buffer> buffers(count);
  thread.read(address, buffers.data(), count * sizeof(Buffer));
  return buffers;
}

Word alignment_of(const std::vector<Buffer>& buffers) {
  Word bits = 0;
  for (const auto [address, size] : buffers) bits |= size > 0 ? address | size : 0;
  return bits;
}

Transfer transfer_of(const Program& program, const Thread& thread, const Call& call,
                     bool is_write) {
  const auto& args = call.args;
  const OpenFile file = program.streams.look_up(thread.tid(), call.int_arg(0));
  switch (call.number) {
    case SYS_readv:
    case SYS_preadv:
    case SYS_preadv2:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_writev: return {call, is_write, file, load_buffers(thread, args[1], args[2])};
    case SYS_recvmsg:
    case SYS_sendmsg: {
      const auto list = thread.load<Buffer>(args[1] + offsetof(msghdr, msg_iov));
      return {call, is_write, file, load_buffers(thread, list.address, list.size), args[2]};
    }
    case SYS_recvfrom:
    case SYS_sendto: return {call, is_write, file, {{args[1], args[2]}}, args[3]};
    default: return {call, is_write, file, {{args[1], args[2]}}};
  }
}

Word size_of(const Transfer& transfer) {
  Word sum = 0;
  for (const Buffer& buffer : transfer.buffers) sum += buffer.size;
  return sum;
}

std::string gather(const Thread& thread, const Transfer& transfer, Word skip, Word size_max) {
  std::string bytes;
  for (const auto [address, size] : transfer.buffers) {
    const Word skipped = std::min(skip, size);
    const Word count = std::min(size - skipped, size_max - bytes.size());
    skip -= skipped;
    bytes.resize(bytes.size() + count);
    if (count > 0) thread.read(address + skipped, &bytes[bytes.size() - count], count);
  }
  return bytes;
}

Word scatter(const Thread& thread, const Transfer& transfer, std::string_view bytes) {
  Word done = 0;
  for (const auto [address, size] : transfer.buffers) {
    const std::string_view piece = bytes.substr(done, size);
    thread.write(address, piece);
    done += piece.size();
  }
  return done;
}

}  // namespace plumbline::supervisor
