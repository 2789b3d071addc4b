"""Receives webhooks on port 8099, and raises one alert for each event. Usage: webhook-receiver.py [SECRET_FILE]"""

import base64
import hmac
import json
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

TOLERANCE_SECONDS = 300
seen = set()  # A real receiver stores the ids together with the results of their events.


def alert(event):
    """Prints the event. Send your own email or text message here. After an exception, the event is posted again."""
    who = event["entityName"] or event["entity"]
    place = event["geofenceName"] or event.get("geofence")
    rule = event.get("rule") or event["collection"]  # Version 4.1.0 gave an arrival no rule.
    print(f"{rule}: {event['event']} {who}" + (f" at {place}" if place else ""), flush=True)


def is_authentic(headers, body):
    """Verifies the signature, and refuses an old request, which an attacker may have recorded."""
    timestamp = headers.get("webhook-timestamp", "")
    if not timestamp.isdecimal() or abs(time.time() - int(timestamp)) > TOLERANCE_SECONDS:
        return False
    key = base64.b64decode(Path(sys.argv[1]).read_text("utf-8-sig").split()[0].removeprefix("whsec_"))
    signed = f"{headers['webhook-id']}.{timestamp}.".encode() + body
    expected = b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256"))
    return any(hmac.compare_digest(each.encode(), expected) for each in headers.get("webhook-signature", "").split())


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if len(sys.argv) > 1 and not is_authentic(self.headers, body):
            self.send_error(401)
            return
        if self.headers["webhook-id"] not in seen:
            alert(json.loads(body))
            seen.add(self.headers["webhook-id"])
        self.send_response(204)
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", 8099), Receiver).serve_forever()
