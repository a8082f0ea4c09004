"""Points a Route 53 record at the promoted cluster. Needs boto3.

    command = ["python3", "/etc/holdfast/route53.py", ZONE_ID, NAME, TYPE, VALUE...]

TYPE is A, AAAA or CNAME, and the values lead to this cluster. The credentials need route53:ListResourceRecordSets and
route53:ChangeResourceRecordSets on the zone.

The TXT record _holdfast.NAME holds the epoch. One batch deletes exactly the value that was read, creates the next one
and changes NAME. Route 53 applies a batch whole or not at all, so an older epoch never replaces a newer one.
"""
import json
import sys

import boto3

TTL_SECONDS = 10

zone, name, record_type, *values = sys.argv[1:]
name = name.lower().rstrip(".") + "."
event = json.load(sys.stdin)
if event["type"] not in ("dr.promote", "test"):
    sys.exit()
if record_type not in ("A", "AAAA", "CNAME") or not values:
    sys.exit("usage: route53.py ZONE_ID NAME A|AAAA|CNAME VALUE...")
route53 = boto3.client("route53", region_name=boto3.Session().region_name or "us-east-1")


def record(name, kind, values):
    return {"Name": name, "Type": kind, "TTL": TTL_SECONDS, "ResourceRecords": [{"Value": v} for v in values]}


def apply(*changes):
    batch = [{"Action": action, "ResourceRecordSet": target} for action, target in changes]
    route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={"Changes": batch})


marker = f"_holdfast.{name}"
listed = route53.list_resource_record_sets(HostedZoneId=zone, StartRecordName=marker, StartRecordType="TXT", MaxItems="1")
stored = [one for one in listed["ResourceRecordSets"] if (one["Name"], one["Type"]) == (marker, "TXT")]

if event["type"] == "test":
    # Route 53 has no dry run, so a record that nothing uses shows the permission to write.
    apply(("UPSERT", record(f"_holdfast-test.{name}", "TXT", [f'"{event["timestamp"]}"'])))
    sys.exit()
if stored:
    epoch, cluster = stored[0]["ResourceRecords"][0]["Value"].strip('"').split()
    if (int(epoch), cluster) == (event["epoch"], event["cluster_id"]):
        sys.exit()
    if int(epoch) >= event["epoch"]:
        sys.exit(f"rejected: cluster {cluster} is the primary of epoch {epoch}")
apply(
    *[("DELETE", one) for one in stored],
    ("CREATE", record(marker, "TXT", [f'"{event["epoch"]} {event["cluster_id"]}"'])),
    ("UPSERT", record(name, record_type, values)),
)
