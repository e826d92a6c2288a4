"""Certificates for a test, made by the program openssl."""

import collections
import pathlib
import ssl
import subprocess
import time

LOOPBACK = "DNS:localhost,IP:127.0.0.1"
CONFIGURATION = """\
[ca]
default_ca = own
[own]
database = issued.txt
new_certs_dir = .
certificate = ca.pem
private_key = ca.key
rand_serial = yes
unique_subject = no
copy_extensions = copy
default_md = sha256
default_days = 30
default_crl_days = 30
policy = names
[names]
commonName = supplied
[req]
distinguished_name = names
"""
NEW_KEY = ("-config", "openssl.cnf", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
           "-noenc")

Pair = collections.namedtuple("Pair", "cert key")  # paths of two files


class Authority:
    """Has its files in `folder`, which it creates. `cert` is the file that others trust."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(parents=True)
        (self.folder / "openssl.cnf").write_text(CONFIGURATION, encoding="ascii")
        (self.folder / "issued.txt").touch()
        self.cert = self.folder / "ca.pem"
        self.issued = 0
        self.openssl("req", "-x509", *NEW_KEY, "-keyout", "ca.key", "-out", self.cert,
                     "-subj", f"/CN={self.folder.name}",
                     "-addext", "basicConstraints=critical,CA:TRUE",
                     "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    def openssl(self, *words):
        done = subprocess.run(["openssl", *map(str, words)], cwd=self.folder, capture_output=True,
                              text=True, check=False)
        assert done.returncode == 0, done.stderr

    def issue(self, name, usage="serverAuth,clientAuth", hosts=LOOPBACK, expired=False, days=None):
        """A Pair with the common name `name`. `days` are its first and last, counted from now."""
        self.issued += 1
        pair = Pair(*(self.folder / f"{self.issued}.{ending}" for ending in ("pem", "key")))
        self.openssl("req", "-new", *NEW_KEY, "-keyout", pair.key, "-out", "request.pem",
                     "-subj", f"/CN={name}", "-addext", f"extendedKeyUsage={usage}",
                     "-addext", f"subjectAltName={hosts}")
        dates = []
        for flag, day in zip(("-startdate", "-enddate"), (-2, -1) if expired else days or ()):
            dates += [flag, time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + day * 86400))]
        self.openssl("ca", "-batch", "-notext", "-config", "openssl.cnf", "-in", "request.pem",
                     "-out", pair.cert, *dates)
        return pair

    def revoke(self, *pairs):
        """The file of a list with these certificates, and all that were revoked before."""
        for pair in pairs:
            self.openssl("ca", "-config", "openssl.cnf", "-revoke", pair.cert)
        self.issued += 1
        path = self.folder / f"{self.issued}.crl"
        self.openssl("ca", "-config", "openssl.cnf", "-gencrl", "-out", path)
        return path

    def client_context(self, pair=None):
        """For Python's own clients: trusts this authority, and shows `pair`."""
        context = ssl.create_default_context(cafile=self.cert)
        if pair:
            context.load_cert_chain(*pair)
        return context
