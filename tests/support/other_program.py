"""Another program on the volumes of nodes."""

import contextlib

from .waiting import in_background


@contextlib.contextmanager
def taking_space(*volumes):
    """While the block runs, it takes all space that becomes free. Then it removes its files."""
    def take():
        for volume in volumes:
            with contextlib.suppress(OSError), open(volume / "other", "ab", buffering=0) as file:
                while file.write(bytes(1 << 20)):
                    pass

    take()
    with in_background(take, pause=0.02):
        yield
    for volume in volumes:
        (volume / "other").unlink(missing_ok=True)
