"""Serves an invented bike-sharing system in GBFS 2.3, for docs/tutorials/bikes.md.

Each request for station_status.json gets the next recorded answer with the present time. The last answer is repeated.
"""

import json
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PORT = 8090
DIRECTORY = Path(__file__).parent
ANSWERS = {
    "/station_information.json": [DIRECTORY / "station_information.json"],
    "/station_status.json": sorted(DIRECTORY.glob("station_status.*.json")),
}


class Feed(BaseHTTPRequestHandler):
    def do_GET(self):
        files = ANSWERS.get(self.path)
        if not files:
            self.send_error(404)
            return
        answer = json.loads((files.pop(0) if len(files) > 1 else files[0]).read_text())
        age = int(time.time()) - answer["last_updated"]
        answer["last_updated"] += age
        for station in answer["data"]["stations"]:
            if "last_reported" in station:
                station["last_reported"] += age
        body = json.dumps(answer).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


with ThreadingHTTPServer(("127.0.0.1", PORT), Feed) as server, suppress(KeyboardInterrupt):
    print(f"feed ready at http://127.0.0.1:{PORT}/station_status.json", flush=True)
    server.serve_forever()
