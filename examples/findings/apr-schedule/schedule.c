// apr-schedule ROUNDS: schedules one task after the other with a short delay, and waits for each.
#include <apr_thread_pool.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static sem_t has_run;

static void* run_task(apr_thread_t*, void*) {
  sem_post(&has_run);
  return nullptr;
}

int main(int, char** arguments) {
  apr_pool_t* memory;
  apr_thread_pool_t* pool;
  if (apr_initialize() || apr_pool_create(&memory, nullptr)) return 2;
  if (sem_init(&has_run, 0, 0) || apr_thread_pool_create(&pool, 1, 1, memory)) return 2;
  for (int round = 0; round < atoi(arguments[1]); ++round) {
    const int delay_us = 10 + round % 10 * 10;
    if (apr_thread_pool_schedule(pool, run_task, nullptr, delay_us, nullptr)) return 2;
    const struct timespec deadline = {.tv_sec = time(nullptr) + 5};
    if (sem_timedwait(&has_run, &deadline) == 0) continue;
    fprintf(stderr, "a scheduled task has not run in round %d; %zu scheduled, %zu idle thread\n",
            round, apr_thread_pool_scheduled_tasks_count(pool), apr_thread_pool_idle_count(pool));
    return 1;
  }
}
