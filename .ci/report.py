"""Prints the progress and the result of a build. Usage: mvn ... | report.py [--no-skips] LOG

Copies Maven's output to LOG and shows progress. At the end it shows, from the XML reports, the slowest classes, the
skipped tests, the failures and the totals. Exits with 1 unless Maven has succeeded and has logged no error. With
--no-skips, a skipped test is an error too.
"""

import os
import re
import sys
import time
from pathlib import Path
from xml.etree import ElementTree

MODULE = re.compile(r"Building Hereabouts: (\S+)")
TEST_CLASS = re.compile(r"Tests run: ([1-9]\d*),.*Time elapsed: ([\d.,]+) s(.*) -- in io\.hereabouts\.(\S+)")
FRAMEWORK_FRAME = re.compile(r"\s+at (java\.base|org\.(junit|awaitility|assertj|apache\.maven)|(.*\()?node:)")
BUILD_ERROR = re.compile(r"\.java:\[|Failed to execute|There was a timeout|Crashed|has not finished")
MAX_TRACE_LINES = 30
MAX_OUTPUT_LINES = 30
MAX_MAVEN_LINES = 60
MAX_LINE_LENGTH = 400


def show(lines):
    for line in lines:
        print("    " + line[:MAX_LINE_LENGTH])


def follow(log):
    """Shows progress until Maven ends. Returns Maven's error lines, or an empty list if the build succeeded."""
    start = time.monotonic()
    errors, succeeded, in_error = [], False, False
    for line in sys.stdin:
        log.write(line)
        elapsed = "%2d:%02d" % divmod(time.monotonic() - start, 60)
        module, test = MODULE.search(line), TEST_CLASS.search(line)
        if module:
            print(f"{elapsed} building {module[1]}")
        elif test:
            print(f"{elapsed} {'FAILED' if '<<<' in test[3] else 'ok':6} {test[4]} ({test[1]} in {test[2]} s)")
        succeeded |= line.startswith("[INFO] BUILD SUCCESS")
        # With -Werror, a warning can be the cause of the failure. A line without a level continues a message.
        if line.startswith("["):
            in_error = bool(re.match(r"\[ERROR\]|\[WARNING\] \S+\.java:", line))
        if in_error and not FRAMEWORK_FRAME.match(line):
            errors.append(line.rstrip())
    if succeeded and not any(line.startswith("[ERROR]") for line in errors):
        return []
    return errors or ["Maven has not finished"]


def show_failures(report, failures):
    for case, failure in failures:
        print(f"\nFAILED {case.get('classname')} {case.get('name')}")
        text = failure.text or failure.get("message") or ""
        # Node.js wraps the error of a test in another error. Only the cause has the stack trace of the test.
        trace = re.sub(r"(?s)^.*?code: 'ERR_TEST_FAILURE'.*?cause: ", "", text).splitlines()
        show([line for line in trace if not FRAMEWORK_FRAME.match(line)][:MAX_TRACE_LINES])
    output = report.with_name(report.stem[len("TEST-"):] + "-output.txt")
    if output.exists() and output.stat().st_size:
        print(f"  end of {output}:")
        show(output.read_text("utf-8", "replace").splitlines()[-MAX_OUTPUT_LINES:])


def summary(case, failure):
    """Returns one line with the name of a failed test, the line of the test at which it failed, and the message."""
    # Node.js gives the name of the suite, such as "api.js", where Maven gives a class with its package.
    name = re.sub(r"^io\.hereabouts\.(\w+\.)*", "", case.get("classname"))
    line = re.search(rf"\({re.escape(name)}\.java(:\d+)\)", failure.text or "")
    message = " ".join((failure.get("message") or "").split())
    return f"{name}{line[1] if line else ''} {case.get('name')}: {message}"


def skip_reason(skipped):
    """Returns the first line of the reason in a report's element "skipped", without the name of an exception."""
    reason = (skipped.get("message") or skipped.text or "").strip() or "no reason given"
    return re.sub(r"^[\w.]+Exception: ", "", reason.splitlines()[0])


def main(log_file, may_skip):
    sys.stdin.reconfigure(errors="replace")
    sys.stdout.reconfigure(errors="replace", line_buffering=True)
    with open(log_file, "w", buffering=1, encoding="utf-8") as log:
        errors = follow(log)

    modules = [pom.parent for pattern in ("*/pom.xml", "*/*/pom.xml") for pom in Path().glob(pattern)]
    reports = sorted(report for module in modules for report in module.glob("target/*-reports/TEST-*.xml"))
    suites = {report: ElementTree.parse(report).getroot() for report in reports}
    # A report of Maven has one element "testsuite", and the report of Node.js has several.
    classes = [each for suite in suites.values() for each in suite.iter("testsuite")]
    seconds = sorted(((float(each.get("time")), each.get("name")) for each in classes), reverse=True)
    if seconds:
        print("\nSlowest classes:")
        show("%6.1f s  %s" % each for each in seconds[:10])

    passed = skipped = 0
    failed = []
    for report, suite in suites.items():
        failures = []
        for case in suite.iter("testcase"):
            problems = case.findall("failure") + case.findall("error")
            if problems:
                failures.append((case, problems[0]))
            elif case.find("skipped") is not None:
                skipped += 1
                print(f"SKIPPED {case.get('classname')} {case.get('name')}: {skip_reason(case.find('skipped'))}")
            else:
                passed += 1
        if failures:
            failed += failures
            show_failures(report, failures)

    if errors:
        # If tests have failed, most of the errors of Maven only repeat the failures that were printed above.
        causes = [line for line in errors if not failed or BUILD_ERROR.search(line)]
        if causes:
            print("\nBUILD FAILED")
            show(causes[:MAX_MAVEN_LINES])
    if failed:
        print("\nFailed tests:")
        show(summary(case, failure) for case, failure in failed)
    print(f"\nLogs: {os.path.relpath(log_file)}, **/target/*-reports/")
    print(f"{passed} passed, {len(failed)} failed, {skipped} skipped")
    if skipped and not may_skip:
        print('No test of "mvn verify" may be skipped. Give a test that needs a data set the tag "extended".')
        return 1
    return 1 if errors or failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[-1], "--no-skips" not in sys.argv))
