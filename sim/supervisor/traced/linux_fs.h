#pragma once

// Before glibc 2.36, this does not compile after <linux/fs.h>. Sources are compiled in batches, so
// it may follow from another one.
#include <sys/mount.h>
// Only then:
#include <linux/fs.h>
