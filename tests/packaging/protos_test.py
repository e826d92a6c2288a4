"""The installed .proto files declare the gRPC methods that plumbd serves: protos_test.py BUILD."""

import contextlib
import re

import grpc
from google.protobuf import descriptor_pb2

from support import installed
import support
from support.place import CONTROL

# For each store, its folder in network/ and in nodes/.
FOLDERS = {"mvcc": "etcd", "controller": "controller", "partition": "partition"}
BETWEEN_NODES = ("/plumbline.Member/", "/mkv.Peer/")
# A comment, the whole path of a method, or the end of a path that is passed to a function `add`.
METHOD = re.compile(r'//.*|"(/[\w.]+/[A-Z]\w+)"|\badd\("((?:\w+/)?[A-Z][a-z]\w+)",')


def is_served(address, method):
    with grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)]) as channel:
        # The request is invalid, so that the call changes nothing and its stream ends.
        call = channel.unary_stream(method)(b"\xff", timeout=support.SECONDS_MAX)
        with contextlib.suppress(grpc.RpcError):
            list(call)
        assert call.code() != grpc.StatusCode.DEADLINE_EXCEEDED, method
        return call.code() != grpc.StatusCode.UNIMPLEMENTED


class Protos(installed.Case):
    def setUp(self):
        super().setUp()
        self.install("libraries")
        root = self.prefix / "include/plumbline"
        self.call("protoc", "-I", root, "--descriptor_set_out=all", *root.rglob("*.proto"))
        described = (self.folder / "all").read_bytes()
        self.files = descriptor_pb2.FileDescriptorSet.FromString(described).file

    def declared(self, folder):
        return ["/" + f"{file.package}.{service.name}/{method.name}".lstrip(".")
                for file in self.files if file.name.startswith(f"network/{folder}/")
                for service in file.service for method in service.method]

    def test_each_declared_method_is_served(self):
        for kind, folder in FOLDERS.items():
            with support.Cluster(kind, members=[1], programs=self.build / "bin") as cluster:
                cluster[1].start().insist("put", "key", "value")
                self.assertFalse(is_served(cluster.address(1), "/Absent/Method"))
                for method in self.declared(folder):
                    address = cluster.address(1 + CONTROL if "ControlPlane" in method else 1)
                    self.assertTrue(is_served(address, method), method)

    def test_the_sources_name_exactly_the_declared_methods(self):
        for folder in FOLDERS.values():
            sources = list((installed.ROOT / "nodes" / folder).rglob("*.cc"))
            if folder == "etcd":  # its folder declares the health service of all stores
                sources.append(installed.ROOT / "nodes/service/front/grpc_health.cc")
            named = {whole or end for source in sources
                     for whole, end in METHOD.findall(source.read_text("utf-8"))
                     if not whole.startswith(BETWEEN_NODES)} - {""}
            declared = self.declared(folder)
            self.assertFalse([name for name in named
                              if not any(method.endswith(name) for method in declared)])
            self.assertFalse([method for method in declared if not method.endswith(tuple(named))])

    def test_the_manual_lists_the_files(self):
        page = (installed.ROOT / "docs/stores/public-interface.md").read_text("utf-8")
        self.assertEqual(set(re.findall(r"network/[\w/]+\.proto", page)),
                         {file.name for file in self.files})


if __name__ == "__main__":
    installed.main()
