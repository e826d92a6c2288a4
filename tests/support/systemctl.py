"""Stands in for systemctl on a test's Machine: systemctl.py start|stop|restart UNIT@INSTANCE.

It reads the package's units, and restarts nothing. The log is the file /run/journal."""

import fcntl
import os
import pathlib
import select
import signal
import socket
import subprocess
import sys

UNITS = pathlib.Path(__file__).resolve().parents[2] / "packaging/systemd"
PROCESS = pathlib.Path("/run/plumbd.pid")  # locked for as long as that process runs


def settings_in(text):
    return dict(line.split("=", 1) for line in text.splitlines()
                if "=" in line and not line.startswith("#"))


def start(name):
    template, instance = name.split("@")
    text = (UNITS / f"{template}.service.in").read_text("ascii")
    unit = settings_in(text.replace("%i", instance).replace("%S", "/var/lib"))
    os.makedirs("/var/lib/" + unit["StateDirectory"], exist_ok=True)
    variables = settings_in("\n".join(["PATH=" + os.environ["PATH"], *unit["Environment"].split(),
                                       pathlib.Path(unit["EnvironmentFile"]).read_text("ascii")]))
    command = ["sh", "-c", "exec " + unit["ExecStart"].replace("@bindir@/", "")]
    with open("/run/journal", "ab") as log:
        options = {"cwd": unit["WorkingDirectory"], "env": variables, "stdout": log, "stderr": log}
        if unit["Type"] == "oneshot":
            return subprocess.call(command, **options)
        return start_service(command, options)


def start_service(command, options):
    """Waits until the process reports that it is ready, or ends."""
    options["env"]["NOTIFY_SOCKET"] = "@notify"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notices, PROCESS.open("a") as lock:
        notices.bind("\0notify")
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        process = subprocess.Popen(command, pass_fds=[lock.fileno()], **options)
        PROCESS.write_text(str(process.pid), "ascii")
        while process.poll() is None:
            if select.select([notices], [], [], 0.05)[0] and b"READY=1" in notices.recv(4096):
                return 0
    return f"the service has exited with status {process.returncode}"


def stop():
    with PROCESS.open("a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            os.kill(int(PROCESS.read_text("ascii")), signal.SIGTERM)
            fcntl.flock(lock, fcntl.LOCK_EX)


if __name__ == "__main__":
    verb, service = sys.argv[1:]
    assert verb in ("start", "stop", "restart"), verb
    if verb != "start":
        stop()
    if verb != "stop":
        sys.exit(start(service))
