// nng-cancel ROUNDS: cancels a receive while a message arrives. If the result says that the receive
// was canceled, the next receive must get the message.
#include <nng/nng.h>
#include <nng/protocol/pair0/pair.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

static nng_socket receiver, sender;

static void* send_message(void*) {
  if (nng_send(sender, "x", 1, 0)) exit(2);
  return nullptr;
}

int main(int, char** arguments) {
  nng_aio* aio;
  if (nng_pair0_open(&receiver) || nng_listen(receiver, "inproc://a", nullptr, 0)) return 2;
  if (nng_pair0_open(&sender) || nng_dial(sender, "inproc://a", nullptr, 0)) return 2;
  if (nng_socket_set_ms(receiver, NNG_OPT_RECVTIMEO, 2'000)) return 2;
  if (nng_aio_alloc(&aio, nullptr, nullptr)) return 2;
  for (int round = 0; round < atoi(arguments[1]); ++round) {
    pthread_t thread;
    nng_aio_set_msg(aio, nullptr);
    nng_recv_aio(receiver, aio);
    pthread_create(&thread, nullptr, send_message, nullptr);
    nng_aio_cancel(aio);
    nng_aio_wait(aio);
    pthread_join(thread, nullptr);
    nng_msg* message = nng_aio_get_msg(aio);
    if (nng_aio_result(aio) != 0 && nng_recvmsg(receiver, &message, 0) != 0) {
      fprintf(stderr, "a message is lost in round %d; the result is \"%s\", and the aio has %s\n",
              round, nng_strerror(nng_aio_result(aio)), message ? "the message" : "no message");
      return 1;
    }
    nng_msg_free(message);
  }
}
