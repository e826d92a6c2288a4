// A program with known values for a debugger. It counts tenths of a second, while its other threads
// wait in different calls. With -DLIBRARY, this is its shared library.
//
// ticker [TICKS [MIB]] crashes after so many ticks, with so much memory in use.

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#ifdef LIBRARY
int of_library = 1;
__thread int own_of_library;
void set_in_library(int value) { own_of_library = of_library = value; }
#else
void set_in_library(int value);

int ticks;
int zeroed = 5;
char *ballast, *shared, *untouched, *hidden;
__thread long own;

static void wait_in_read(int pipe_end) { (void)!read(pipe_end, &pipe_end, 1); }
static void wait_in_poll(void) { poll(NULL, 0, -1); }
static void wait_for_lock(void) {
  static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
  for (;;) pthread_mutex_lock(&lock);
}

static void* wait_for_ever(void* number) {
  int ends[2];
  own = (long)number;
  if (own == 2 && pipe(ends) == 0) wait_in_read(ends[0]);
  own == 3 ? wait_in_poll() : wait_for_lock();
  return NULL;
}

static void write_through(int* pointer) { *pointer = ticks; }

int main(int argc, char** argv) {
  const size_t bytes = argc > 2 ? (size_t)atoi(argv[2]) << 20 : 1;
  ballast = memset(malloc(bytes), 'b', bytes);
  const int rights = PROT_READ | PROT_WRITE;
  shared = strcpy(mmap(NULL, 1 << 20, rights, MAP_SHARED | MAP_ANONYMOUS, -1, 0), "to all");
  untouched = mmap(NULL, 1 << 30, rights, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  untouched[1 << 29] = 'u';
  hidden = mmap(NULL, 4096, rights, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  madvise(memset(hidden, '~', 4096), 4096, MADV_DONTDUMP);
  zeroed = 0;
  own = 1;
  set_in_library(77);
  pthread_t thread;
  for (long number = 2; number <= 4; ++number)
    pthread_create(&thread, NULL, wait_for_ever, (void*)number);
  for (; argc < 2 || ticks < atoi(argv[1]); ++ticks) usleep(100000);
  write_through(NULL);
}
#endif
