"""Points HAProxy at the promoted cluster, through its runtime API. Needs HAProxy 2.6 or later.

    command = ["python3", "/etc/holdfast/haproxy.py", ADDRESS, SITE]

ADDRESS is the path or host:port of an admin socket. SITE is this cluster's number, from 1 to 99. In haproxy.cfg:

    global
      set-var proc.holdfast int(0)
    frontend holdfast
      use_backend site-%[var(proc.holdfast),mod(100)]
      default_backend by-health-check

The variable holds epoch * 100 + SITE, and one command raises it, so an older epoch never replaces a newer one. Only a restored
primary lowers it. proc.holdfast_newest and proc.holdfast_restored hold when the newest epoch and the last restored one began.
A reload resets all three: the default backend must find the primary by itself, through /v1/sys/health.

A test checks the stored epoch, the right to change it, and that HAProxy reaches a server of this site's backend.
"""
import csv
import json
import re
import socket
import sys
from datetime import datetime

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


def assign(name, expression):
    """Returns the value of the variable `name` after `expression` has been evaluated."""
    reply = ask(f"set var proc.holdfast_offered {expression}; get var {name}")
    found = re.fullmatch(r"[\w.]+: type=sint value=<(\d+)>", reply)
    if not found:
        sys.exit(f"HAProxy refused: {reply}")
    return int(found[1])


def raise_to(name, value):
    """Returns the value afterwards. "iflt" sets the variable only if it is less than the input."""
    return assign(name, f"{value},set-var({name},iflt)")


def reject(stored):
    sys.exit(f"rejected: site {stored % 100} is the primary of epoch {stored // 100} (stored in proc.holdfast)")


def check_servers():
    """A DR secondary fails the health check with an HTTP status, which shows that HAProxy reaches it."""
    servers = list(csv.DictReader(ask(f"show stat site-{site} 4 -1").splitlines()))
    states = {one["svname"]: f"{one['status']} {one['check_status']}" for one in servers}
    if not states:
        sys.exit(f"the backend site-{site} has no servers")
    if all(re.search("MAINT|DRAIN|SOCKERR|L4CON|TOUT|RSP", state) for state in states.values()):
        sys.exit(f"HAProxy can use no server of the backend site-{site}: {states}")


if event["type"] not in ("dr.promote", "test"):
    sys.exit()
if not 0 < site < 100 or f"site-{site}" not in ask("show backend").split():
    sys.exit(f"HAProxy has no backend site-{site}")

ROUTE, NEWEST, RESTORED = "proc.holdfast", "proc.holdfast_newest", "proc.holdfast_restored"
stored, newest, restored = (raise_to(name, "int(0)") for name in (ROUTE, NEWEST, RESTORED))
is_test = event["type"] == "test"
# A test asks whether the next promotion would be accepted.
epoch = event["epoch"] + is_test
wanted = epoch * 100 + site
# A test on a node that has just become active may lack the time of the epoch.
began = event.get("epoch_time_ms") or int(datetime.fromisoformat(event["timestamp"][:19] + "+00:00").timestamp() * 1000)
is_restore = event.get("restored") and began > newest
is_repeat = wanted == stored and not is_test
if began < restored or not (epoch > stored // 100 or is_restore or is_repeat):
    reject(stored)
if is_test:
    check_servers()
    print(f"The stored epoch is {stored // 100}. A promotion selects the backend site-{site}.")
    sys.exit()

if is_restore:
    restored = began
    raise_to(RESTORED, f"int({began})")
    # Clears the route, unless it has changed since it was read.
    assign(ROUTE, f"var({ROUTE}),sub({stored}),iif(1,0),mul({ROUTE}),set-var({ROUTE})")
# Offers 0 if another restore has come in between.
stored = raise_to(ROUTE, f"var({RESTORED}),sub({restored}),iif(0,1),mul({wanted})")
if stored != wanted:
    reject(stored)
raise_to(NEWEST, f"int({began})")
