#include "sim/linux/files/aio.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <filesystem>
#include <optional>

#include "nodes/base/assert.h"
#include "sim/linux/files/file_io.h"
#include "sim/linux/files/transfer.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

constexpr unsigned kRingMagic = 0xa10a10a1;
constexpr unsigned kContextEventsMax = 65'536;  // the default of fs.aio-max-nr

struct RingHeader {  // its events follow
  unsigned id;
  unsigned slots;
  unsigned head;  // the program may move it
  unsigned tail;
  unsigned magic = kRingMagic;
  unsigned compatible_features = 1;
  unsigned incompatible_features = 0;
  unsigned header_size = sizeof(RingHeader);
};

Word slot_address(Word ring, unsigned slot) {
  return ring + sizeof(RingHeader) + slot * sizeof(io_event);
}

unsigned count_unread(const RingHeader& header, unsigned slots) {
  return (header.tail % slots + slots - header.head % slots) % slots;
}

bool is_sync(const iocb& block) {
  return block.aio_lio_opcode == IOCB_CMD_FSYNC || block.aio_lio_opcode == IOCB_CMD_FDSYNC;
}

}  // namespace

struct Aio::Request {
  std::shared_ptr<Context> context;
  Word address;
  iocb block;
  RealFile file;  // as on Linux, the request keeps the file open
  Descriptor counter;
  Transfer transfer;

  Access access() const {
    return {block.aio_offset, static_cast<off_t>(size_of(transfer)), block.aio_rw_flags};
  }
};

Event Aio::event_of(const Context& context) {
  return {Event::kAio, context.process, context.serial};
}

const Thread* Aio::owner_of(const Context& context) const {
  for (const auto& [id, thread] : program_.threads) {
    if (thread.process != context.process || thread.has_exited) continue;
    try {
      const auto header = thread.load<RingHeader>(context.ring);
      return header.magic == kRingMagic && header.id == context.serial ? &thread : nullptr;
    } catch (const BadAddress&) {
      return nullptr;
    }
  }
  return nullptr;
}

const std::shared_ptr<Aio::Context>& Aio::context_of(const Thread& thread, Word ring) {
  const auto found = contexts_.find({thread.process, ring});
  fail_unless(found != contexts_.end() && owner_of(*found->second) != nullptr, EINVAL);
  return found->second;
}

void Aio::set_up(Thread& thread, const Call& call) {
  const auto wanted = static_cast<unsigned>(call.args[0]);
  fail_unless(thread.load<Word>(call.args[1]) == 0 && wanted > 0, EINVAL);
  fail_unless(wanted <= kContextEventsMax, EAGAIN);
  const Word size = round_to_blocks(static_cast<off_t>(slot_address(0, 2 * wanted + 2)));
  const long ring = thread.complete(
      {SYS_mmap, {0, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, ~Word{0}, 0}});
  if (ring < 0) return;
  const auto slots = static_cast<unsigned>((size - sizeof(RingHeader)) / sizeof(io_event));
  const Context context{thread.process, static_cast<Word>(ring), ++last_serial_, slots};
  std::erase_if(contexts_, [this](const auto& one) { return owner_of(*one.second) == nullptr; });
  contexts_[{thread.process, context.ring}] = std::make_shared<Context>(context);
  thread.store(context.ring, RingHeader{context.serial, slots, 0, 0});
  thread.store(call.args[1], context.ring);
  thread.answer(0);
}

void Aio::destroy(Thread& thread, const Call& call) {
  const std::shared_ptr<Context> context = context_of(thread, call.args[0]);
  if (context->in_flight > 0) {
    program_.scheduler.wait(event_of(*context));
    thread.waits_for_disk = true;
    thread.on_wake = [this, &thread, call](WokenBy) {
      thread.waits_for_disk = false;
      destroy(thread, call);
    };
    return;
  }
  contexts_.erase({thread.process, context->ring});
  thread.complete({SYS_munmap, {context->ring, slot_address(0, context->slots)}});
  program_.scheduler.wake(event_of(*context));
}

// Only the error of the first request is the call's.
void Aio::submit_all(Thread& thread, const Call& call) {
  const std::shared_ptr<Context> context = context_of(thread, call.args[0]);
  const auto count = static_cast<long>(call.args[1]);
  fail_unless(count >= 0, EINVAL);
  long done = 0;
  try {
    for (; done < count; ++done)
      submit(thread, context, thread.load<Word>(call.args[2] + done * sizeof(Word)));
  } catch (const CallError&) {
    if (done == 0) throw;
  } catch (const BadAddress&) {
    if (done == 0) throw;
  }
  program_.scheduler.count_progress();
  thread.answer(done);
}

void Aio::submit(const Thread& thread, const std::shared_ptr<Context>& context, Word address) {
  const auto block = thread.load<iocb>(address);
  fail_unless(block.aio_reserved2 == 0, EINVAL);
  const unsigned unread = count_unread(thread.load<RingHeader>(context->ring), context->slots);
  fail_unless(context->in_flight + unread < context->slots - 1, EAGAIN);
  const auto borrow = [&](unsigned descriptor) {
    const int copy = borrow_descriptor(program_, thread, static_cast<int>(descriptor));
    fail_unless(copy >= 0, EBADF);
    return copy;
  };
  const auto request = std::make_shared<Request>(
      Request{context, address, block, RealFile(borrow(block.aio_fildes)), Descriptor()});
  if (block.aio_flags & IOCB_FLAG_RESFD) {
    request->counter = Descriptor(borrow(block.aio_resfd));
    fail_unless(std::filesystem::read_symlink(request->counter.path()) == "anon_inode:[eventfd]",
                EINVAL);
  }
  const RealFile& file = request->file;
  const int kind = block.aio_lio_opcode;
  const bool is_vector = kind == IOCB_CMD_PREADV || kind == IOCB_CMD_PWRITEV;
  const bool is_write = kind == IOCB_CMD_PWRITE || kind == IOCB_CMD_PWRITEV;
  if (!S_ISREG(file.status.st_mode) && !(is_sync(block) && S_ISDIR(file.status.st_mode))) {
    warn_once(program_, refused("io_submit for something that is no file", "it fails").text);
    throw CallError{EINVAL};
  }
  if (is_sync(block)) {
    fail_unless(block.aio_buf == 0 && block.aio_nbytes == 0 && block.aio_offset == 0 &&
                    block.aio_rw_flags == 0,
                EINVAL);
    ++context->in_flight;
    return sync(request, {.is_data_only = kind == IOCB_CMD_FDSYNC}, 0);
  }
  fail_unless((is_vector || is_write || kind == IOCB_CMD_PREAD) && block.aio_offset >= 0 &&
                  block.aio_nbytes <= INT32_MAX,
              EINVAL);
  require_known_flags(block.aio_rw_flags);
  const int mode = ::fcntl(file.handle.get(), F_GETFL) & O_ACCMODE;
  fail_unless(mode != (is_write ? O_RDONLY : O_WRONLY), EBADF);
  request->transfer.is_write = is_write;
  request->transfer.buffers = is_vector ? load_buffers(thread, block.aio_buf, block.aio_nbytes)
                                        : std::vector<Buffer>{{block.aio_buf, block.aio_nbytes}};
  ++context->in_flight;
  if (!mirror_.is_on_disk(file) || !has_tag(file, kDirect)) return carry_out(request);
  const auto later = [this, request](const file_note::Done&) { carry_out(request); };
  PLUMB_ASSERT(file.record != nullptr, "a regular file on the disk has no record");
  // With O_DIRECT, a read must return the disk's bytes. The cache has others if a sync has failed.
  if (!is_write && file.record->has_lost_pages) return mirror_.request_eviction(file, later);
  mirror_.request(file_note::Wait{mirror_.target_of(file), ""}, later);
}

void Aio::carry_out(const std::shared_ptr<Request>& request) {
  const Thread* const thread = owner_of(*request->context);
  if (thread == nullptr) return complete(*request, -EFAULT);
  RealFile& file = request->file;
  const Transfer& transfer = request->transfer;
  const Access access = request->access();
  ::fstat(file.handle.get(), &file.status);
  try {
    if (transfer.is_write || access.offset < file.status.st_size)
      require_aligned(file, access, alignment_of(transfer.buffers));
    if (!transfer.is_write) {
      fail_read_by_chance(mirror_, file, access.offset);
      mirror_.prepare_read(file, access.offset, access.size);
      const std::string bytes =
          read_bytes(file.handle, *access.offset, std::min(access.size, file.status.st_size));
      return complete(*request, static_cast<long>(scatter(*thread, transfer, bytes)));
    }
    const PlannedWrite write = write_bytes(mirror_, thread->process, file, access,
                                           gather(*thread, transfer, 0, access.size));
    if (write.needs_sync) {
      sync(request, write.scope(), write.size);
    } else {
      complete(*request, write.size);
    }
  } catch (const CallError& error) {
    complete(*request, -error.number);
  } catch (const BadAddress&) {
    complete(*request, -EFAULT);
  }
}

void Aio::sync(const std::shared_ptr<Request>& request, const file_note::Scope& scope,
               long result) {
  if (!mirror_.is_on_disk(request->file)) return complete(*request, result);
  mirror_.request_sync(request->file, scope, [this, request, result](const file_note::Done& done) {
    complete(*request, take_sync_error(request->file, done) ? -EIO : result);
  });
}

void Aio::complete(const Request& request, long result) {
  Context& context = *request.context;
  PLUMB_ASSERT(context.in_flight > 0);
  --context.in_flight;
  // The request also closes its file, which may release a lock.
  program_.scheduler.wake({Event::kFiles});
  program_.scheduler.wake(event_of(context));
  const Thread* const thread = owner_of(context);
  if (thread == nullptr) return;
  try {
    const unsigned tail = thread->load<RingHeader>(context.ring).tail % context.slots;
    thread->store(slot_address(context.ring, tail),
                  io_event{request.block.aio_data, request.address, result, 0});
    thread->store(context.ring + offsetof(RingHeader, tail), (tail + 1) % context.slots);
  } catch (const BadAddress&) {
    return;  // the program has unmapped a part of the ring
  }
  if (request.counter.get() >= 0) ::eventfd_write(request.counter.get(), 1);
}

void Aio::get_events(Thread& thread, const Call& call) {
  std::optional<Nanos> deadline = std::exchange(thread.poll_deadline, {});
  const Context context = *context_of(thread, call.args[0]);
  const auto least = static_cast<long>(call.args[1]), most = static_cast<long>(call.args[2]);
  fail_unless(least >= 0 && least <= most, EINVAL);
  if (!deadline) deadline = load_timeout(program_, thread, call.args[4]);
  const auto count = [&thread, context] {
    return count_unread(thread.load<RingHeader>(context.ring), context.slots);
  };
  const auto give = [=, this, &thread] {
    const long given = std::min<long>(count(), most);
    unsigned head = thread.load<RingHeader>(context.ring).head % context.slots;
    for (long i = 0; i < given; ++i, head = (head + 1) % context.slots) {
      const auto event = thread.load<io_event>(slot_address(context.ring, head));
      thread.write(call.args[3] + i * sizeof event,
                   {reinterpret_cast<const char*>(&event), sizeof event});
    }
    thread.store(context.ring + offsetof(RingHeader, head), head);
    program_.scheduler.count_poll(given > 0);
    thread.answer(given);
  };
  if (count() >= least || (deadline && deadline <= program_.scheduler.now())) return give();
  // The kernel applies the mask of io_pgetevents, and restores it after a handler.
  const Buffer mask = call.number == SYS_io_pgetevents && call.args[5] != 0
                          ? thread.load<Buffer>(call.args[5])
                          : Buffer{};
  if (thread.attempt({SYS_ppoll, {0, 0, 0, mask.address, mask.size}}) != Tracee::kBlocked ||
      thread.has_signal())
    return;
  program_.scheduler.wait(event_of(context), deadline);
  thread.on_wake = [=, &thread](WokenBy cause) {
    if (cause == WokenBy::kDeadline || (cause == WokenBy::kSignal && count() > 0)) return give();
    thread.poll_deadline = deadline;
  };
}

bool Aio::handle(Thread& thread, const Call& call) {
  switch (call.number) {
    case SYS_io_setup: set_up(thread, call); break;
    case SYS_io_destroy: destroy(thread, call); break;
    case SYS_io_submit: submit_all(thread, call); break;
    case SYS_io_getevents:
    case SYS_io_pgetevents: get_events(thread, call); break;
    case SYS_io_cancel: throw CallError{EINVAL};  // Linux cancels no request for a file
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
