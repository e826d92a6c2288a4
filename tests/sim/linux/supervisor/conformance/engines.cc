// The calls of storage engines that have their own I/O.

#include <linux/aio_abi.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include <initializer_list>

#include "tests/sim/linux/supervisor/conformance/files.h"

namespace {

alignas(4096) char aligned[8192];
io_event events[8];

aio_context_t new_context() {
  aio_context_t context = 0;
  SHOW(syscall(SYS_io_setup, 8, &context));
  return context;
}

iocb request(int kind, int file, const void* buffer = nullptr, long size = 0, long offset = 0) {
  iocb block{};
  block.aio_lio_opcode = kind;
  block.aio_fildes = file;
  block.aio_buf = reinterpret_cast<long>(buffer);
  block.aio_nbytes = size;
  block.aio_offset = offset;
  return block;
}

long submit(aio_context_t context, std::initializer_list<const iocb*> blocks) {
  return syscall(SYS_io_submit, context, blocks.size(), blocks.begin());
}

long get_events(aio_context_t context, long least, const timespec* timeout = nullptr) {
  return syscall(SYS_io_getevents, context, least, 8, events, timeout);
}

// The result of its event, or that of a failed submission.
long carry_out(aio_context_t context, const iocb& block) {
  if (submit(context, {&block}) != 1) return -1;
  return get_events(context, 1) == 1 ? events[0].res : -1000;
}

HOST_CASE(aio_reads_writes_and_syncs) {
  const aio_context_t context = new_context();
  const int file = make("f", "abcdef");
  char text[] = "xyz";
  const iovec pieces[] = {{text, 1}, {text + 2, 1}};
  iocb synced = request(IOCB_CMD_PWRITE, file, "12", 2, 1);
  synced.aio_rw_flags = RWF_DSYNC;
  synced.aio_data = 77;
  SHOW(carry_out(context, synced));
  SHOW(events[0].data == 77 && events[0].obj == reinterpret_cast<unsigned long>(&synced));
  SHOW(carry_out(context, request(IOCB_CMD_PWRITEV, file, pieces, 2, 7)));
  SHOW(carry_out(context, request(IOCB_CMD_FSYNC, file)));
  SHOW(carry_out(context, request(IOCB_CMD_FDSYNC, open(".", O_RDONLY))));
  SHOW(carry_out(context, request(IOCB_CMD_PREAD, file, bytes, 100, 5)));
  SHOW(carry_out(context, request(IOCB_CMD_PREADV, file, pieces, 2, 0)));
  SHOW(strcmp(text, "ay1"));
  SHOW(lseek(file, 0, SEEK_CUR));
  print("f");
  SHOW(syscall(SYS_io_destroy, context));
  SHOW(get_events(context, 0));
}

HOST_CASE(aio_refuses_wrong_requests) {
  aio_context_t context = 0;
  SHOW(syscall(SYS_io_setup, 0, &context));
  context = new_context();
  SHOW(syscall(SYS_io_setup, 1, &context));
  const iocb good = request(IOCB_CMD_PWRITE, make("f"), "a", 1);
  const iocb closed = request(IOCB_CMD_PWRITE, 99, "a", 1);
  SHOW(submit(context + 4096, {&good}));
  SHOW(submit(context, {&closed, &good}));
  SHOW(submit(context, {&good, &closed}));
  SHOW(syscall(SYS_io_getevents, context, 2, 1, events, nullptr));
  SHOW(get_events(context, 1));
  SHOW(syscall(SYS_io_cancel, context, &good, events));
  SHOW(carry_out(context, request(IOCB_CMD_PWRITE, open("f", O_RDONLY), "a", 1)));
  SHOW(carry_out(context, request(IOCB_CMD_PWRITE, make("f"), "a", 1, -1)));
  SHOW(carry_out(context, request(IOCB_CMD_FSYNC, make("f"), "a", 1)));
  SHOW(carry_out(context, request(99, make("f"))));
  iocb without_counter = good;
  without_counter.aio_flags = IOCB_FLAG_RESFD;
  without_counter.aio_resfd = good.aio_fildes;
  SHOW(carry_out(context, without_counter));
}

HOST_CASE(aio_waits_end_by_time_or_signal) {
  const aio_context_t context = new_context();
  SHOW(get_events(context, 0));
  SHOW(get_events(context, 1, &kShort));
  pester();
  SHOW(get_events(context, 1));
  block(SIGUSR1);
  sigset_t none;
  sigemptyset(&none);
  const iovec mask{&none, 8};
  SHOW(syscall(SYS_io_pgetevents, context, 1, 8, events, &kLong, &mask));
}

HOST_CASE(aio_events_reach_an_eventfd_and_the_ring) {
  const aio_context_t context = new_context();
  iocb block = request(IOCB_CMD_PWRITE, make("f", "", O_DIRECT | O_DSYNC), aligned, 4096);
  block.aio_flags = IOCB_FLAG_RESFD;
  block.aio_resfd = eventfd(0, 0);
  SHOW(submit(context, {&block}));
  close(static_cast<int>(block.aio_fildes));
  pollfd counter{static_cast<int>(block.aio_resfd), POLLIN, 0};
  SHOW(poll(&counter, 1, -1));
  auto* const ring = reinterpret_cast<volatile unsigned*>(context);  // NOLINT: as libaio does
  SHOW(ring[4] == 0xa10a10a1 && ring[6] == 0);
  SHOW(ring[3] - ring[2]);
  SHOW(reinterpret_cast<volatile io_event*>(ring + 8)[ring[2]].res);
  ring[2] = ring[3];
  SHOW(get_events(context, 0));
}

HOST_CASE(aio_is_finished_before_its_context_ends) {
  const aio_context_t context = new_context();
  const iocb block = request(IOCB_CMD_PWRITE, make("f", "", O_DIRECT), aligned, 4096);
  SHOW(submit(context, {&block}));
  SHOW(syscall(SYS_io_destroy, context));
  SHOW(look("f").st_size);
}

HOST_CASE(on_disk_direct_io_must_be_aligned) {
  const int file = make("f", "", O_DIRECT);
  SHOW((fcntl(dup(file), F_GETFL) & O_DIRECT) != 0);
  SHOW(pwrite(file, aligned, 8192, 0));
  SHOW(pwrite(file, aligned, 100, 0));
  SHOW(pwrite(file, aligned, 4096, 100));
  SHOW(pwrite(file, aligned + 1, 4096, 0));
  SHOW(pread(file, aligned, 100, 0));
  SHOW(pread(file, aligned, 4096, 4096));
  SHOW(carry_out(new_context(), request(IOCB_CMD_PWRITE, file, aligned, 100)));
  SHOW(pwrite(make("f"), aligned, 100, 0));
  SHOW(fcntl(file, F_SETFL, 0) + pwrite(file, aligned, 100, 0));
  SHOW(fcntl(file, F_SETFL, O_DIRECT));
  SHOW(pwrite(file, aligned, 100, 0));
}

HOST_CASE(single_writes_have_flags) {
  const int file = make("f", "abc");
  char text[] = "x";
  const iovec piece{text, 1};
  SHOW(pwritev2(file, &piece, 1, 0, RWF_DSYNC));
  SHOW(pwritev2(file, &piece, 1, 0, RWF_APPEND | RWF_SYNC));
  SHOW(lseek(file, 0, SEEK_CUR));
  SHOW(pwritev2(file, &piece, 1, -1, RWF_APPEND));
  SHOW(lseek(file, 0, SEEK_CUR));
  SHOW(pwritev2(file, &piece, 1, 0, 1 << 30));
  SHOW(preadv2(file, &piece, 1, 1, RWF_HIPRI) + text[0]);
  print("f");
}

HOST_CASE(bytes_are_spliced_through_pipes) {
  const int from = make("f", "abcdef"), to = make("g");
  int second[2];
  pipe(ends);
  pipe(second);
  off_t in = 1, out = 2;
  SHOW(splice(ends[0], nullptr, to, nullptr, 9, SPLICE_F_NONBLOCK));
  SHOW(splice(from, &in, ends[1], nullptr, 3, 0));
  SHOW(tee(ends[0], second[1], 9, 0));
  SHOW(splice(ends[0], nullptr, to, &out, 9, 0));
  SHOW(splice(second[0], nullptr, to, nullptr, 1, 0));
  SHOW(splice(from, nullptr, to, nullptr, 1, 0));
  SHOW(in * 100 + out);
  in_thread([] {
    nap();
    char text[] = "late";
    const iovec piece{text, 4};
    vmsplice(ends[1], &piece, 1, 0);
    stay();
  });
  SHOW(splice(ends[0], nullptr, to, &out, 2, 0));
  print("g");
}

}  // namespace
