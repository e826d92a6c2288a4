// supervise HANG_AFTER_MS COMMAND...: the supervisor alone, for tests that play the simulator.

#include <chrono>
#include <string>

#include "sim/linux/supervisor/supervisor.h"

int main(int argc, char** argv) {
  if (argc < 3) return 2;
  return plumbline::supervisor::supervise({argv + 2, argv + argc},
                                          std::chrono::milliseconds(std::stoi(argv[1])));
}
