"""What the Python tests on real processes share. README.md has an example."""

from .calls import ask_http, compile_messages, open_http
from .checked_cluster import CheckedCluster
from .cluster import NODES, RAFT_STORES, STORES, Cluster, Node
from .controller import Controller
from .nginx import Nginx
from .place import UNKNOWN, Place, bytes_in
from .program import ROOT, enter_namespaces, given, main
from .server import Server
from .waiting import (CLIENT_SECONDS, PATIENT_CTL, PATIENT_ETCDCTL, SECONDS_MAX, in_background,
                      insist, until)
