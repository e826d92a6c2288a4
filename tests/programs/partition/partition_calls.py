"""A test case that calls the partitioned store `self.store` by gRPC and by plumbctl."""

import unittest

import grpc

from support import CLIENT_SECONDS, PATIENT_CTL, compile_messages, until

TOKEN = "the-secret-of-this-test"
m = compile_messages("network/partition")


class Client(unittest.TestCase):
    def servers(self):
        return self.store.servers

    def ctl(self, *words, code=0):
        result = self.store.ctl(*words, PATIENT_CTL)
        self.assertEqual(result.returncode, code, result.stderr)
        return (result.stderr if code else result.stdout).decode()

    def call(self, server, method, request, response, token=TOKEN):
        with grpc.insecure_channel(server, [("grpc.enable_http_proxy", 0)]) as channel:
            answer = channel.unary_unary(f"/mkv.{method}")(
                request.SerializeToString(), timeout=CLIENT_SECONDS, wait_for_ready=True,
                metadata=[("authorization", f"Bearer {token}")])
        return response.FromString(answer)

    def ask(self, method, request):
        """The answer of the node that serves the key."""
        def attempt():
            for server in self.servers():
                answer = self.call(server, f"DataPlane/{method}", request, m.Response, "none")
                if answer.status not in (m.BAD_NODE, m.TRY_AGAIN):
                    return answer
            return None
        return until(attempt)

    def put(self, values):
        items = [m.Item(key=key, value=value) for key, value in values.items()]
        return self.ask("Upsert", m.UpsertRequest(items=items))

    def scan(self):
        values, start = {}, b"\0"
        while start:
            page = self.ask("Scan", m.ScanRequest(start=start, max_count=100))
            values.update((row.key, row.value) for row in page.rows)
            start = page.next
        return values

    def assert_code(self, code, call, *arguments):
        with self.assertRaises(grpc.RpcError) as caught:
            call(*arguments)
        self.assertEqual(caught.exception.code().name, code, caught.exception.details())
