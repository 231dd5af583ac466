// For LD_PRELOAD. While the directory $FAULTS has a file that is named after an inode, reads of that inode fail with EIO.
// Each failure takes one byte from that file, and an empty file has no effect.
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int fails(int descriptor) {
  struct stat file, fault;
  char path[4096];
  if (fstat(descriptor, &file) != 0 || !S_ISREG(file.st_mode)) return 0;
  snprintf(path, sizeof path, "%s/%lu", getenv("FAULTS"), (unsigned long)file.st_ino);
  if (stat(path, &fault) != 0 || truncate(path, fault.st_size - 1) != 0) return 0;
  errno = EIO;
  return 1;
}

ssize_t pread64(int descriptor, void *buffer, size_t count, off64_t offset) {
  return fails(descriptor) ? -1 : syscall(SYS_pread64, descriptor, buffer, count, offset);
}

ssize_t read(int descriptor, void *buffer, size_t count) {
  return fails(descriptor) ? -1 : syscall(SYS_read, descriptor, buffer, count);
}
