// apr-cancel ROUNDS: two threads each push a short task, and then cancel their own tasks.
#include <apr_thread_pool.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

static apr_thread_pool_t* pool;

static void* run_task(apr_thread_t*, void*) {
  usleep(200);
  return nullptr;
}

static void* push_and_cancel(void* owner) {
  if (apr_thread_pool_push(pool, run_task, nullptr, 0, owner)) exit(2);
  usleep(100);
  apr_thread_pool_tasks_cancel(pool, owner);
  return nullptr;
}

int main(int, char** arguments) {
  apr_pool_t* memory;
  if (apr_initialize() || apr_pool_create(&memory, nullptr)) return 2;
  if (apr_thread_pool_create(&pool, 2, 2, memory)) return 2;
  for (int round = 0; round < atoi(arguments[1]); ++round) {
    pthread_t threads[2];
    char owners[2];
    for (int i = 0; i < 2; ++i) pthread_create(&threads[i], nullptr, push_and_cancel, &owners[i]);
    for (int i = 0; i < 2; ++i) pthread_join(threads[i], nullptr);
  }
}
