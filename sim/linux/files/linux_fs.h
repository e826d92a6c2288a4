#pragma once

// Before glibc 2.36, this does not compile after <linux/fs.h>. Sources are compiled in batches, so
// it may follow from another one.
#include <sys/mount.h>
// Only then <linux/fs.h>, and the headers that include it:
#include <linux/aio_abi.h>
#include <linux/fs.h>
