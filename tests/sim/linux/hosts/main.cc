#include <gtest/gtest.h>

#include "sim/linux/supervisor/supervisor.h"

int main(int argc, char** argv) {
  if (argc > 1 && argv[1] == plumbline::supervisor::kSuperviseHostsCommand)
    return plumbline::supervisor::supervise_hosts();
  testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
