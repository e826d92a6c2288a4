// nng-timeout ROUNDS: a message arrives at about the end of a receive with a timeout of 1 ms. The
// next receive with the same aio has a timeout of 60 s.
#include <nng/nng.h>
#include <nng/protocol/pair0/pair.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static nng_socket receiver, sender;
static nng_aio* aio;

static void start_receive(nng_duration timeout_ms) {
  nng_aio_set_timeout(aio, timeout_ms);
  nng_recv_aio(receiver, aio);
}

static void send_after(int delay_us) {
  usleep(delay_us);
  if (nng_send(sender, "x", 1, 0)) exit(2);
}

static int finish_receive() {
  nng_aio_wait(aio);
  if (nng_aio_result(aio) == 0) nng_msg_free(nng_aio_get_msg(aio));
  return nng_aio_result(aio);
}

int main(int, char** arguments) {
  if (nng_pair0_open(&receiver) || nng_listen(receiver, "inproc://a", nullptr, 0)) return 2;
  if (nng_pair0_open(&sender) || nng_dial(sender, "inproc://a", nullptr, 0)) return 2;
  if (nng_aio_alloc(&aio, nullptr, nullptr)) return 2;
  for (int round = 0; round < atoi(arguments[1]); ++round) {
    start_receive(1);
    send_after(1'000 + round * 307 % 1'000);
    const bool has_message = finish_receive() == 0;
    const nng_time start = nng_clock();
    start_receive(60'000);
    if (has_message) send_after(100);
    if (finish_receive() != NNG_ETIMEDOUT) continue;
    fprintf(stderr, "a timeout of 60 s has fired after %lu ms in round %d; the first receive %s\n",
            nng_clock() - start, round, has_message ? "had succeeded" : "had timed out");
    return 1;
  }
}
