// The library that SimulatedDisk preloads into a process. It delays each sync by SIMULATED_DISK_MICROS, and then
// appends a line with the inode and the synced size of the file to SIMULATED_DISK_LOG, if that variable is set.
// The size -1 says that the file was deleted, after which a new file may get its inode.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static struct timespec delay;
static const char *log_path;

__attribute__((constructor)) static void configure(void) {
    const char *text = getenv("SIMULATED_DISK_MICROS");
    long micros = text ? atol(text) : 0;
    delay = (struct timespec){micros / 1000000, micros % 1000000 * 1000};
    log_path = getenv("SIMULATED_DISK_LOG");
}

static void wait_for_disk(void) {
    struct timespec left = delay;
    while (nanosleep(&left, &left) != 0 && errno == EINTR) {}
}

static void note(const struct stat *file) {
    if (log_path && S_ISREG(file->st_mode)) {
        int log = open(log_path, O_WRONLY | O_APPEND | O_CLOEXEC);
        if (log < 0 || dprintf(log, "%ju %jd\n", (uintmax_t) file->st_ino, (intmax_t) file->st_size) < 0) abort();
        syscall(SYS_close, log);
    }
}

// The size is read first, because a sync promises nothing about the bytes that are written while it runs.
static int sync_file(long call, int fd) {
    struct stat file;
    if (fstat(fd, &file) != 0) return -1;
    wait_for_disk();
    if (syscall(call, fd) != 0) return -1;
    note(&file);
    return 0;
}

int fsync(int fd) { return sync_file(SYS_fsync, fd); }

int fdatasync(int fd) { return sync_file(SYS_fdatasync, fd); }

// Kafka syncs its indexes in this way. They are not noted, so a power cut may take them whole.
int msync(void *address, size_t length, int flags) {
    wait_for_disk();
    return syscall(SYS_msync, address, length, flags);
}

// A file that was opened with O_SYNC or O_DSYNC has been synced by each write.
int close(int fd) {
    struct stat file;
    int flags = log_path ? fcntl(fd, F_GETFL) : -1;
    if (flags >= 0 && (flags & O_DSYNC) && fstat(fd, &file) == 0) note(&file);
    return syscall(SYS_close, fd);
}

static void note_deletion(const char *path) {
    struct stat file;
    if (lstat(path, &file) == 0 && file.st_nlink == 1) {
        file.st_size = -1;
        note(&file);
    }
}

int unlink(const char *path) {
    note_deletion(path);
    return syscall(SYS_unlinkat, AT_FDCWD, path, 0);
}

int rename(const char *from, const char *to) {
    struct stat source;
    if (strcmp(from, to) != 0 && lstat(from, &source) == 0) note_deletion(to);
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}
