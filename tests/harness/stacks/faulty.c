// A server for the workload set, with the bug that $BUG names, and its client.
//   faulty serve | client | ready     the functions of server.sh
//   faulty node                       a Maelstrom node for the workload echo
//   faulty work COUNT                 adds and prints numbers, without a network
// $HANDLER says what it does at SIGSEGV, and $VERBOSE makes it log more.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OWN_FRAME __attribute__((noipa))

enum { kStrikesAt = 10, kPort = 7000 };

static pthread_mutex_t journal_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_mutex_t index_lock = PTHREAD_MUTEX_INITIALIZER;
static sigjmp_buf probing;
static int journal;
static int adds;
static int* volatile missing_entry;
static void (*volatile missing_hook)(void);

static int is(const char* variable, const char* value) {
  return getenv(variable) != NULL && strcmp(getenv(variable), value) == 0;
}

static void report_crash(int number) {
  fprintf(stderr, "14 Nov 2023 crashed by signal %d\n", number);
  if (is("HANDLER", "exit")) _exit(1);
  if (is("HANDLER", "abort")) abort();
  if (is("HANDLER", "crash")) adds += *missing_entry;
  signal(number, SIG_DFL);
  raise(number);
}

static void leave_probe(int number) { siglongjmp(probing, number); }

// As Java and Go do, it takes a SIGSEGV that is no crash.
OWN_FRAME static void probe_memory(void) {
  signal(SIGSEGV, leave_probe);
  if (sigsetjmp(probing, 1) == 0) adds += *missing_entry;
  signal(SIGSEGV, getenv("HANDLER") != NULL ? report_crash : SIG_DFL);
}

static inline __attribute__((always_inline)) void touch_entry(int* entry) {
  *entry = 1;  // the crash
}

OWN_FRAME static void* flush_index(void* unused) {
  pthread_mutex_lock(&index_lock);
  pthread_mutex_lock(&journal_lock);
  return unused;
}

OWN_FRAME static void update_index(void) {
  if (getenv("VERBOSE") != NULL) fprintf(stderr, "debug: updating the index\n");
  if (++adds != kStrikesAt) return;
  if (is("BUG", "crash")) touch_entry(missing_entry);
  if (is("BUG", "wild-call")) missing_hook();
  if (is("BUG", "exit")) exit(fprintf(stderr, "14 Nov 2023 giving up\n"));
  assert(!is("BUG", "assert"));
  while (is("BUG", "spin")) __asm__ volatile("1: jmp 1b");
  for (volatile long count = is("BUG", "count"); count > 0;) ++count;
  while (is("BUG", "sleep")) sleep(1);
  if (is("BUG", "deadlock")) {
    pthread_t flusher;
    pthread_create(&flusher, NULL, flush_index, NULL);
    usleep(100000);
    pthread_mutex_lock(&index_lock);
  }
  __asm__ volatile("");  // no tail call
}

OWN_FRAME static void append_record(long element) {
  char line[32];
  if (write(journal, line, (size_t)sprintf(line, "%ld\n", element)) < 0) exit(1);
  if (!is("BUG", "no-sync") && fdatasync(journal) != 0) exit(1);
}

OWN_FRAME static void add_element(long element) {
  pthread_mutex_lock(&journal_lock);
  append_record(element);
  update_index();
  pthread_mutex_unlock(&journal_lock);
}

OWN_FRAME static void create_journal(void) {
  journal = open("journal", O_RDWR | O_CREAT | O_APPEND, 0600);
  if (!is("BUG", "no-folder-sync")) fsync(open(".", O_RDONLY));
}

OWN_FRAME static void wait_for_peer(void) {
  while (is("BUG", "never-ready")) sleep(1);
}

static void* answer(void* socket) {
  FILE* peer = fdopen((int)(long)socket, "r+");
  char line[64] = "";
  long element = 0;
  if (fgets(line, sizeof line, peer) != NULL && sscanf(line, "add %ld", &element) == 1) {
    add_element(element);
    dprintf(fileno(peer), "\n");
  } else if (line[0] != '\0') {
    pthread_mutex_lock(&journal_lock);
    FILE* file = fopen("journal", "r");
    char all[1 << 14] = "[";
    for (int end = 1; fscanf(file, "%ld", &element) == 1;)
      end += sprintf(all + end, "%s%ld", end > 1 ? "," : "", element);
    fclose(file);
    pthread_mutex_unlock(&journal_lock);
    dprintf(fileno(peer), "%s]\n", all);
  }
  fclose(peer);
  return NULL;
}

static int serve(void) {
  signal(SIGPIPE, SIG_IGN);
  wait_for_peer();
  const struct sockaddr_in address = {AF_INET, htons(kPort)};
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  if (bind(listener, &address, sizeof address) != 0 || listen(listener, 16) != 0) return 1;
  for (pthread_t thread;; pthread_detach(thread))
    pthread_create(&thread, NULL, answer, (void*)(long)accept(listener, NULL, NULL));
}

static int connect_to_host(void) {
  const struct sockaddr_in address = {AF_INET, htons(kPort), {inet_addr(getenv("HOST"))}};
  const int server = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){1}, sizeof(struct timeval));
  return connect(server, &address, sizeof address) == 0 ? server : (close(server), -1);
}

static int run_client(void) {
  signal(SIGPIPE, SIG_IGN);
  for (char line[1 << 14]; fgets(line, sizeof line, stdin) != NULL; fflush(stdout)) {
    const int server = connect_to_host();
    if (server < 0) {
      puts("{\"type\":\"fail\"}");
      continue;
    }
    dprintf(server, strstr(line, "\"add\"") ? "add %ld\n" : "read\n", atol(strchr(line, '[') + 1));
    FILE* reply = fdopen(server, "r");
    if (fgets(line, sizeof line, reply) != NULL && strchr(line, '\n') != NULL) {
      printf("{\"type\":\"ok\",\"results\":[%.*s]}\n", (int)strlen(line) - 1, line);
    } else {
      puts("{\"type\":\"unknown\"}");
    }
    fclose(reply);
  }
  return 0;
}

static void copy_member(const char* line, const char* name, char* value) {
  if (strstr(line, name) != NULL) sscanf(strstr(line, name) + strlen(name), "%99[^,}]", value);
}

static int run_node(void) {
  for (char line[1 << 12]; fgets(line, sizeof line, stdin) != NULL; fflush(stdout)) {
    char from[100], to[100], id[100], echo[100] = "null";
    copy_member(line, "\"src\":", from);
    copy_member(line, "\"dest\":", to);
    copy_member(line, "\"msg_id\":", id);
    copy_member(line, "\"echo\":", echo);
    update_index();
    printf("{\"src\":%s,\"dest\":%s,\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%s,\"echo\":%s}}\n",
           to, from, strstr(line, "\"init\"") ? "init" : "echo", id, echo);
  }
  return 0;
}

int main(int count, char** words) {
  const char* const role = count > 1 ? words[1] : "";
  if (strcmp(role, "ready") == 0) return connect_to_host() < 0;
  if (strcmp(role, "client") == 0) return run_client();
  probe_memory();
  fprintf(stderr, "started\n");
  if (strcmp(role, "node") == 0) return run_node();
  create_journal();
  if (strcmp(role, "serve") == 0) return serve();
  for (long element = 1; element <= atol(words[2]); ++element) {
    add_element(element);
    dprintf(STDOUT_FILENO, "%ld\n", element);
  }
  return 0;
}
