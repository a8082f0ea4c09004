"""Points HAProxy at the promoted cluster, through its runtime API. Needs HAProxy 2.6 or later.

    command = ["python3", "/etc/holdfast/haproxy.py", ADDRESS, SITE]

ADDRESS is the path or host:port of an admin socket. SITE is this cluster's number, from 1 to 99. In haproxy.cfg:

    global
      set-var proc.holdfast int(0)
    frontend holdfast
      use_backend site-%[var(proc.holdfast),mod(100)]
      default_backend by-health-check

The variable holds epoch * 100 + SITE, and one command raises it, so an older epoch never replaces a newer one.
A reload resets it: the default backend must find the primary by itself, through /v1/sys/health.
"""
import json
import re
import socket
import sys

address, site = sys.argv[1], int(sys.argv[2])
event = json.load(sys.stdin)


def ask(command):
    if "/" in address:
        connection = socket.socket(socket.AF_UNIX)
        connection.connect(address)
    else:
        host, port = address.rsplit(":", 1)
        connection = socket.create_connection((host.strip("[]"), int(port)))
    with connection:
        connection.sendall(f"experimental-mode on; {command}\n".encode())
        return connection.makefile().read().strip()


def raise_to(value):
    """Returns the value afterwards. "iflt" sets the variable only if it is less than the input."""
    reply = ask(f"set var proc.holdfast_offered int({value}),set-var(proc.holdfast,iflt); get var proc.holdfast")
    found = re.fullmatch(r"proc\.holdfast: type=sint value=<(\d+)>", reply)
    if not found:
        sys.exit(f"HAProxy refused: {reply}")
    return int(found[1])


if event["type"] not in ("dr.promote", "test"):
    sys.exit()
if not 0 < site < 100 or f"site-{site}" not in ask("show backend").split():
    sys.exit(f"HAProxy has no backend site-{site}")
if event["type"] == "test":
    raise_to(0)
else:
    wanted = event["epoch"] * 100 + site
    current = raise_to(wanted)
    if current != wanted:
        sys.exit(f"rejected: site {current % 100} is the primary of epoch {current // 100}")
