"""Points a Route 53 record at the promoted cluster. Needs boto3.

    command = ["python3", "/etc/holdfast/route53.py", ZONE_ID, NAME, TYPE, VALUE...]

TYPE and its values lead to this cluster:

    CNAME HOST
    A ADDRESS...                 or AAAA; give addresses of both families if NAME has both records
    ALIAS HOSTED_ZONE_ID HOST    of a load balancer; also works at the zone apex

A promotion replaces NAME's record, also an alias or one of another type, but none with a routing policy. The credentials need
route53:ListResourceRecordSets and route53:ChangeResourceRecordSets on the zone.

The TXT record _holdfast.NAME holds the epoch, and _holdfast-times.NAME when the newest epoch and the last restored one began.
One batch deletes exactly the epoch that was read, creates the next one and changes NAME. Route 53 applies a batch whole or
not at all, so an older epoch never replaces a newer one.

Route 53 has no dry run. A test checks NAME and the stored epoch, and sends that batch with the present values.
"""
import ipaddress
import json
import sys
from datetime import datetime

import boto3

TTL_SECONDS = 10
ADDRESS_TYPES = {"A", "AAAA", "CNAME"}

zone, name, record_type, *values = sys.argv[1:]
name = name.lower().rstrip(".") + "."
event = json.load(sys.stdin)
if event["type"] not in ("dr.promote", "test"):
    sys.exit()
if not {"A": values, "AAAA": values, "CNAME": len(values) == 1, "ALIAS": len(values) == 2}.get(record_type):
    sys.exit("usage: route53.py ZONE_ID NAME (A|AAAA ADDRESS... | CNAME HOST | ALIAS HOSTED_ZONE_ID HOST)")
route53 = boto3.client("route53", region_name=boto3.Session().region_name or "us-east-1")


def record(name, kind, values):
    return {"Name": name, "Type": kind, "TTL": TTL_SECONDS, "ResourceRecords": [{"Value": v} for v in values]}


def read(name, kind=None):
    listed = route53.list_resource_record_sets(HostedZoneId=zone, StartRecordName=name, MaxItems="100")
    # Route 53 lists the asterisk of a wildcard in octal.
    found = [one for one in listed["ResourceRecordSets"] if one["Name"].replace("\\052", "*") == name]
    return [one for one in found if kind in (None, one["Type"])]


def apply(**changes):
    batch = [{"Action": action, "ResourceRecordSet": one} for action, records in changes.items() for one in records]
    route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={"Changes": batch})


def words(records):
    return records[0]["ResourceRecords"][0]["Value"].strip('"').split()


def text(name, first, second):
    return record(name, "TXT", [f'"{first} {second}"'])


def types(records):
    return {one["Type"] for one in records}


def records_of_this_cluster(present):
    if record_type == "CNAME":
        return [record(name, "CNAME", values)]
    if record_type == "ALIAS":
        target = {"HostedZoneId": values[0], "DNSName": values[1], "EvaluateTargetHealth": False}
        return [{"Name": name, "Type": kind, "AliasTarget": target} for kind in types(present) & {"A", "AAAA"} or {"A"}]
    families = {kind: [v for v in values if ipaddress.ip_address(v).version == n] for kind, n in (("A", 4), ("AAAA", 6))}
    return [record(name, kind, addresses) for kind, addresses in families.items() if addresses]


EPOCH_NAME, TIMES_NAME = f"_holdfast.{name}", f"_holdfast-times.{name}"
stored, times = read(EPOCH_NAME, "TXT"), read(TIMES_NAME, "TXT")
epoch, cluster = words(stored) if stored else (0, "none")
newest, restored = map(int, words(times)) if stored and times else (0, 0)
is_test = event["type"] == "test"
# A test on a node that has just become active may lack the time of the epoch.
began = event.get("epoch_time_ms") or int(datetime.fromisoformat(event["timestamp"][:19] + "+00:00").timestamp() * 1000)
is_restore = event.get("restored") and began > newest
if (int(epoch), cluster) == (event["epoch"], event["cluster_id"]) and not is_test and not is_restore:
    sys.exit()
# A test asks whether the next promotion would be accepted.
if began < restored or not (event["epoch"] + is_test > int(epoch) or is_restore):
    sys.exit(f"rejected: cluster {cluster} is the primary of epoch {epoch} (stored in {EPOCH_NAME})")

present = read(name)
new = records_of_this_cluster(present)
replaced_types = ADDRESS_TYPES if record_type == "CNAME" else types(new) | {"CNAME"}
old = [one for one in present if one["Type"] in replaced_types]
kept_types = types(present) - replaced_types
if any("SetIdentifier" in one or "TrafficPolicyInstanceId" in one for one in old):
    sys.exit(f"{name} has a routing policy, which conflicts with the simple record of this hook")
if record_type == "CNAME" and kept_types:
    sys.exit(f"a CNAME conflicts with the {', '.join(sorted(kept_types))} records of {name}: use ALIAS or A")

if not is_test:
    apply(
        DELETE=stored + [one for one in old if one["Type"] not in types(new)],
        CREATE=[text(EPOCH_NAME, event["epoch"], event["cluster_id"])],
        UPSERT=[text(TIMES_NAME, max(newest, began), began if is_restore else restored), *new],
    )
    sys.exit()
if kept_types & ADDRESS_TYPES:
    sys.exit(f"the {min(kept_types & ADDRESS_TYPES)} record of {name} would not move: add an address of that family")
if not old:
    sys.exit(f"the zone has no A, AAAA or CNAME record {name}: correct the name, or create the record for the present primary")
# Replacing the epoch's record makes the batch fail if a promotion has come in between. Only its unused TTL changes.
same_epoch = {**stored[0], "TTL": stored[0]["TTL"] + 1} if stored else text(EPOCH_NAME, epoch, cluster)
apply(DELETE=stored, CREATE=[same_epoch], UPSERT=[text(TIMES_NAME, newest, restored), *old])
if record_type == "ALIAS":
    # Route 53 validates the target of an alias only when it is written.
    spare, kind = f"_holdfast-test.{name}", new[0]["Type"]
    apply(UPSERT=[{**new[0], "Name": spare}])
    apply(DELETE=read(spare, kind))
print(f"The stored epoch is {epoch}. A promotion replaces {'/'.join(sorted(types(old)))} {name} with {record_type} {' '.join(values)}.")
