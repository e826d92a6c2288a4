// A correct program for races_test.py: a thread waits for the end of a pipe, which another closes.
// No later call changes a file, so the program hangs if the simulator misses that one wake-up.

#include <poll.h>
#include <unistd.h>

#include <thread>

int main() {
  for (int round = 0; round < 20; ++round) {
    int ends[2] = {};
    if (::pipe(ends) != 0) return 1;
    std::thread reader([&] {
      pollfd end{ends[0], POLLIN, 0};
      ::poll(&end, 1, -1);
    });
    std::thread rival([] { ::usleep(1'000); });
    ::usleep(1'000);
    ::close(ends[1]);
    reader.join();
    rival.join();
    ::close(ends[0]);
  }
}
