// glib-pool: pushes six items to a pool of three threads, and frees the pool at once.
#include <glib.h>

static void process_item(void* item, void*) { g_free(item); }

int main() {
  GThreadPool* pool = g_thread_pool_new_full(process_item, nullptr, g_free, 3, FALSE, nullptr);
  for (int i = 0; i < 6; ++i) g_thread_pool_push(pool, g_malloc(8), nullptr);
  g_thread_pool_free(pool, TRUE, FALSE);
  g_usleep(50'000);  // The last thread of the pool frees the items that are left.
}
