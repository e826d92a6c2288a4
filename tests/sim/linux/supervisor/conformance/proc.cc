// What /proc shows of a process, and answers that must agree with it.

#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>

#include <cstdlib>

#include "tests/sim/linux/supervisor/conformance/files.h"

namespace {

constexpr int kRights = PROT_READ | PROT_WRITE;

long resident_mib() { return atol(strstr(text_of("/proc/self/status"), "VmRSS:") + 6) >> 10; }

char state_of(pid_t process) { return strrchr(text_of("/proc/%d/stat", process), ')')[2]; }

CASE(sleeping_process_has_its_state) {
  const pid_t child = in_child(stay);
  for (int i = 0; i < 2000 && state_of(child) != 'S'; ++i) nap();
  SHOW(state_of(child));
  SHOW(state_of(getpid()));
  kill(child, SIGKILL);
}

CASE(resident_size_follows_the_written_pages) {
  constexpr long kSize = 32 << 20;
  const long before = resident_mib();
  void* const memory = mmap(nullptr, kSize, kRights, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  SHOW(resident_mib() - before < 8);
  memset(memory, 0, kSize);
  SHOW(labs(resident_mib() - before - 32) < 8);
  SHOW(atol(strchr(text_of("/proc/self/statm"), ' ')) >= kSize / 4096);
  munmap(memory, kSize);
  SHOW(resident_mib() - before < 8);
}

CASE(coarse_clock_has_a_coarse_resolution) {
  timespec step{};
  SHOW(clock_getres(CLOCK_MONOTONIC_COARSE, &step) == 0 && step.tv_nsec >= kMs);
  SHOW(clock_getres(CLOCK_MONOTONIC, &step) == 0 && step.tv_nsec < kMs);
}

HOST_CASE(freed_page_can_be_used_again) {
  auto* const page =
      static_cast<char*>(mmap(nullptr, 4096, kRights, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  page[0] = 1;
  SHOW(madvise(page, 4096, MADV_FREE));
  SHOW(page[0] = 2);
  SHOW(madvise(mmap(nullptr, 4096, kRights, MAP_PRIVATE, make("a", "text"), 0), 4096, MADV_FREE));
}

HOST_CASE(descriptor_of_a_path_cannot_be_synced) {
  make("a");
  SHOW(fsync(open("a", O_PATH)));
  SHOW(fdatasync(open(".", O_PATH)));
}

HOST_CASE(on_disk_store_and_msync_change_the_time) {
  const int file = make("a", "text");
  const timespec old[2] = {{1, 0}, {1, 0}};
  futimens(file, old);
  auto* const page = static_cast<char*>(mmap(nullptr, 4, kRights, MAP_SHARED, file, 0));
  page[0] = 'n';
  SHOW(msync(page, 4, MS_SYNC));
  SHOW(look("a").st_mtime > 1);
}

HOST_CASE(on_disk_maps_and_mounts_have_the_numbers_of_stat) {
  SHOW(mmap(nullptr, 4, PROT_READ, MAP_SHARED, make("a", "text"), 0) != MAP_FAILED);
  const struct stat file = look("a");
  char text[64];
  snprintf(text, sizeof text, " %02x:%02x %lu ", major(file.st_dev), minor(file.st_dev),
           file.st_ino);
  SHOW(strstr(text_of("/proc/self/maps"), text) != nullptr);
  snprintf(text, sizeof text, " %u:%u /", major(file.st_dev), minor(file.st_dev));
  SHOW(strstr(text_of("/proc/self/mountinfo"), text) != nullptr);
}

HOST_CASE(listener_is_in_the_table_until_its_close) {
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof address;
  SHOW(bind(listener, reinterpret_cast<sockaddr*>(&address), size) + listen(listener, 1));
  getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
  char line[64];
  snprintf(line, sizeof line, ": 0100007F:%04X 00000000:0000 0A ", ntohs(address.sin_port));
  SHOW(strstr(text_of("/proc/net/tcp"), line) != nullptr);
  close(listener);
  SHOW(strstr(text_of("/proc/net/tcp"), line) != nullptr);
}

}  // namespace
