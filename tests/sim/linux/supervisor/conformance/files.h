#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>

#include "tests/sim/linux/supervisor/conformance/case.h"

// A case whose name begins with "on_disk" is compared only with ext4 or XFS.

inline int make(const char* path, const char* text = "", int flags = 0) {
  const int file = open(path, O_RDWR | O_CREAT | flags, 0600);
  write(file, text, strlen(text));
  return file;
}

inline void print(const char* path) {
  const long size = read(open(path, O_RDONLY), bytes, 100);
  for (long i = 0; i < size; ++i) bytes[i] = bytes[i] == 0 ? '_' : bytes[i];
  dprintf(STDOUT_FILENO, "%s: %ld %.*s\n", path, size, static_cast<int>(size < 0 ? 0 : size),
          bytes);
}

inline struct stat look(const char* path) {
  struct stat file{};
  lstat(path, &file);
  return file;
}
