"""Makes images of containers, in each form that tools write."""

import gzip
import hashlib
import io
import json
import tarfile

MANIFEST = "application/vnd.oci.image.manifest.v1+json"


def entry(name, data=b"", kind=tarfile.REGTYPE, mode=0o644, **fields):
    info = tarfile.TarInfo(name)
    info.type, info.mode, info.size, info.mtime = kind, mode, len(data), 1_600_000_000
    for field, value in fields.items():
        setattr(info, field, value)
    return info, data


def folder(name, mode=0o755, **fields):
    return entry(name, kind=tarfile.DIRTYPE, mode=mode, **fields)


def symlink(name, target):
    return entry(name, kind=tarfile.SYMTYPE, linkname=target)


def hard_link(name, target):
    return entry(name, kind=tarfile.LNKTYPE, linkname=target)


def tar(*entries):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for info, data in entries:
            archive.addfile(info, io.BytesIO(data))
    return out.getvalue()


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def configuration(layers, architecture="amd64", **config):
    digests = ["sha256:" + sha256(layer) for layer in layers]
    return json.dumps({"os": "linux", "architecture": architecture, "config": config,
                       "rootfs": {"type": "layers", "diff_ids": digests}}).encode()


def saved(layers, tags=("one:latest",), **config):
    """As Docker wrote it before version 25. A layer that it has already is a link."""
    text = configuration(layers, **config)
    names = [f"{number}/layer.tar" for number in range(len(layers))]
    first = [names[layers.index(layer)] for layer in layers]
    manifest = [{"Config": sha256(text) + ".json", "RepoTags": tags, "Layers": names}]
    return tar(*reversed([entry(name, layer) if name == same else symlink(name, "../" + same)
                          for name, same, layer in zip(names, first, layers)]),
               entry(sha256(text) + ".json", text),
               entry("manifest.json", json.dumps(manifest).encode()))


class Layout:
    """An OCI layout. Its functions return descriptors."""

    def __init__(self):
        self.files = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'}

    def blob(self, data):
        self.files["blobs/sha256/" + sha256(data)] = data
        return {"digest": "sha256:" + sha256(data), "size": len(data)}

    def image(self, layers, **config):
        manifest = {"mediaType": MANIFEST, "config": self.blob(configuration(layers, **config)),
                    "layers": [self.blob(gzip.compress(layer, mtime=0)) for layer in layers]}
        return self.blob(json.dumps(manifest).encode())

    def index(self, *manifests):
        return self.blob(json.dumps({"manifests": manifests}).encode())

    def tag(self, descriptor, name, key="org.opencontainers.image.ref.name"):
        tagged = {**descriptor, "annotations": {key: name}}
        self.files["index.json"] = json.dumps({"manifests": [tagged]}).encode()

    def archive(self):
        return tar(*(entry("./" + name, data) for name, data in self.files.items()))

    def write(self, path):
        for name, data in self.files.items():
            (path / name).parent.mkdir(parents=True, exist_ok=True)
            (path / name).write_bytes(data)


class Store(Layout):
    """What `docker save` writes from version 25 on: a layout that also has manifest.json."""

    def __init__(self):
        super().__init__()
        self.listed, self.described = [], []

    def document(self, descriptor):
        return json.loads(self.files[path_of(descriptor)])

    def save(self, name, target, preferred=None):
        """Only the manifest for the machine that saves it gets the short name."""
        manifest = self.document(preferred or target)
        self.listed.append({"Config": path_of(manifest["config"]), "RepoTags": name and [name],
                            "Layers": [path_of(layer) for layer in manifest["layers"]]})
        notes = {"io.containerd.image.name": f"default.example/library/{name}",
                 "org.opencontainers.image.ref.name": str(name).split(":")[-1]}
        if target:
            self.described.append({**target, "annotations": notes if name else {}})
        self.files["manifest.json"] = json.dumps(self.listed).encode()
        self.files["index.json"] = json.dumps({"manifests": self.described or None}).encode()
        return self

    def for_platform(self, layers, architecture="amd64", is_complete=True, **more):
        """If containerd lacks a blob of a manifest, it saves that manifest alone."""
        descriptor = self.image(layers, architecture=architecture)
        manifest = self.document(descriptor)
        for blob in () if is_complete else (manifest["config"], *manifest["layers"]):
            del self.files[path_of(blob)]
        return {**descriptor, "platform": {"os": "linux", "architecture": architecture, **more}}


def path_of(descriptor):
    return "blobs/" + descriptor["digest"].replace(":", "/")
