// For LD_PRELOAD. While the directory $FAULTS has a file that is named after an inode, reads of that inode fail with EIO.
// Each failure takes one byte from that file, and an empty file has no effect. Each byte of INODE.after lets one read pass first.
// The file `site.reads` counts the failures of all files whose path has site/grove.db, whatever their inodes.
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int takes_byte(const char *name, const char *ending) {
  struct stat fault;
  char path[4096];
  snprintf(path, sizeof path, "%s/%s%s", getenv("FAULTS"), name, ending);
  return stat(path, &fault) == 0 && truncate(path, fault.st_size - 1) == 0;
}

static int is_database(int descriptor) {
  char link[64], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/site/grove.db") != NULL;
}

static int fails(int descriptor) {
  struct stat file;
  char inode[32];
  if (fstat(descriptor, &file) != 0 || !S_ISREG(file.st_mode)) return 0;
  snprintf(inode, sizeof inode, "%lu", (unsigned long)file.st_ino);
  if (takes_byte(inode, ".after")) return 0;
  if (!takes_byte(inode, "") && !(is_database(descriptor) && takes_byte("site", ".reads"))) return 0;
  errno = EIO;
  return 1;
}

ssize_t pread64(int descriptor, void *buffer, size_t count, off64_t offset) {
  return fails(descriptor) ? -1 : syscall(SYS_pread64, descriptor, buffer, count, offset);
}

ssize_t read(int descriptor, void *buffer, size_t count) {
  return fails(descriptor) ? -1 : syscall(SYS_read, descriptor, buffer, count);
}

// Some builds of Node call these two in place of pread64.
ssize_t pread(int descriptor, void *buffer, size_t count, off_t offset) {
  return pread64(descriptor, buffer, count, offset);
}

ssize_t __pread_chk(int descriptor, void *buffer, size_t count, off_t offset, size_t room) {
  if (count > room) abort();
  return pread64(descriptor, buffer, count, offset);
}
