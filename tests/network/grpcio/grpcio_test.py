"""network/http2 as grpcio sees it: grpcio_test.py SERVER. Needs Debian's python3-grpcio."""

import signal
import threading
import unittest

import grpc

from support import SECONDS_MAX, Place, given, main

MEBIBYTE = 1 << 20


class GrpcioTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Place(given.server.parent)).spawn(given.server, text=True)
        self.address = f"127.0.0.1:{int(self.server.stdout.readline())}"
        # Messages are bytes: grpcio does not look into them.
        self.channel = grpc.insecure_channel(self.address, [
            ("grpc.max_receive_message_length", -1), ("grpc.enable_http_proxy", 0)])
        self.addCleanup(self.channel.close)

    def call(self, method, message, **options):
        return self.channel.unary_unary(f"/test.Test/{method}")(
            message, **{"timeout": SECONDS_MAX, **options})

    def refusal(self, *args, **options):
        with self.assertRaises(grpc.RpcError) as caught:
            self.call(*args, **options)
        return caught.exception

    def test_messages_of_all_sizes_come_back(self):
        for size in (0, 1, 16_384, 65_536, MEBIBYTE, 2 * MEBIBYTE):
            self.assertEqual(self.call("Echo", b"x" * size), b"x" * size)

    def test_metadata_reaches_the_server(self):
        with self.assertRaises(grpc.RpcError) as caught:
            self.call("Echo", b"", metadata=[("token", "abc")])
        self.assertEqual(caught.exception.details(), "token was abc")

    def test_a_status_has_a_code_and_any_text(self):
        error = self.refusal("Refuse", "100 % \u00e4\n".encode())
        self.assertEqual(error.code(), grpc.StatusCode.OUT_OF_RANGE)
        self.assertEqual(error.details(), "100 % \u00e4\n")

    def test_refusals_have_the_codes_of_grpc(self):
        self.assertEqual(self.refusal("None", b"").code(), grpc.StatusCode.UNIMPLEMENTED)
        self.assertEqual(self.refusal("Echo", b"x" * (2 * MEBIBYTE + 1)).code(),
                         grpc.StatusCode.RESOURCE_EXHAUSTED)
        error = self.refusal("Echo", b"x" * 10_000, compression=grpc.Compression.Deflate)
        self.assertEqual(error.code(), grpc.StatusCode.UNIMPLEMENTED)

    def test_a_stream_carries_messages_in_both_directions(self):
        answered = threading.Semaphore(1)

        def requests():
            for i in range(100):
                answered.acquire()
                yield str(i).encode()

        answers = []
        echo = self.channel.stream_stream("/test.Test/Echo")
        for answer in echo(requests(), timeout=SECONDS_MAX):
            answers.append(int(answer))
            answered.release()
        self.assertEqual(answers, list(range(100)))

    def test_a_slow_reader_gets_everything_and_delays_no_other_call(self):
        slow = self.channel.unary_stream("/test.Test/Pour")(b"100000", timeout=SECONDS_MAX)
        self.assertEqual(len(next(slow)), 100_000)
        for _ in range(100):
            self.call("Echo", b"x" * 10_000)
        self.assertEqual(sum(map(len, slow)), 99 * 100_000)

    def test_cancelling_and_timeouts_reach_the_server(self):
        call = self.channel.unary_unary("/test.Test/Wait").future(b"")
        self.call("Echo", b"")  # grpcio has sent the first call before this one
        call.cancel()
        self.assertEqual(self.server.stdout.readline(), "over\n")
        error = self.refusal("Wait", b"", timeout=0.2)
        self.assertEqual(error.code(), grpc.StatusCode.DEADLINE_EXCEEDED)
        self.assertEqual(self.server.stdout.readline(), "over\n")

    def test_many_calls_at_once(self):
        method = self.channel.unary_unary("/test.Test/Echo")
        calls = [method.future(str(i).encode(), timeout=SECONDS_MAX) for i in range(3_000)]
        self.assertEqual([int(call.result()) for call in calls], list(range(3_000)))

    def test_present_calls_end_well_when_the_server_stops(self):
        stream = self.channel.unary_stream("/test.Test/Pour")(b"100000", timeout=SECONDS_MAX)
        next(stream)
        self.server.send_signal(signal.SIGTERM)
        self.assertEqual(sum(map(len, stream)), 99 * 100_000)
        self.assertEqual(self.server.wait(SECONDS_MAX), 0)


if __name__ == "__main__":
    main("server")
