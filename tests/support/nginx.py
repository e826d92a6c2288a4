"""nginx as a proxy in front of a node."""

import socket

from .server import Server

# One process, with all its files in the test's folder. The settings of the proxy are the defaults.
CONFIGURATION = """daemon off; master_process off; pid {name}.pid; error_log stderr;
events {{}}
http {{
  access_log off;
  client_body_temp_path {name}; proxy_temp_path {name}; fastcgi_temp_path {name};
  uwsgi_temp_path {name}; scgi_temp_path {name};
  server {{
    listen {address};
    location / {{ proxy_pass http://{upstream}; }}
    {more}
  }}
}}
"""


class Nginx(Server):
    """Starts at the address of the unused node `number`. `more` goes into its block `server`."""

    def __init__(self, node, more="", number=9):
        super().__init__(node.place, f"nginx{number}")
        self.address = self.place.address(number)
        file = self.place.path / f"{self.name}.conf"
        file.write_text(CONFIGURATION.format(name=self.name, address=self.address,
                                             upstream=node.address, more=more))
        self.execute("/usr/sbin/nginx", "-p", self.place.path, "-c", file, "-e", "stderr")
        self.await_ready()

    def is_ready(self):
        host, port = self.address.split(":")
        with socket.socket() as probe:
            return probe.connect_ex((host, int(port))) == 0
