"""Compares the incidents of a report with what has happened."""

# No stall of the machine explains these causes.
NEVER_FROM_STALLS = {"killed", "crashed", "full_disk", "wrong_clock", "damage", "state_differs"}
# A sample covers a second, so an incident may seem to begin that much earlier.
SLACK_MS = 1500


def is_final_restart(incident, truth):
    return incident["cause"] == "restart" and incident["from_ms"] >= truth.restart_ms - SLACK_MS


def names_fault(incident, truth):
    return (
        incident["cause"] == truth.cause
        and f"node{truth.member}" in incident["members"]
        and truth.client in (incident.get("client") or "")
        and incident["from_ms"] < truth.restart_ms
        and incident["until_ms"] >= truth.began_ms
    )


def blames_wrongly(incident, truth):
    if truth.cause == "quiet":
        return True
    causes = {truth.cause} if truth.cause == "rolling_restart" else {truth.cause, "unknown"}
    if truth.cause == "throttled":
        causes.add("standstill")  # true, but not enough
    members = {f"node{member}" for member in [truth.member, *truth.involved]}
    return incident["cause"] not in causes or not members.issuperset(incident["members"])


def judge(incidents, truth, busy_machine):
    """Returns "right", "missed", "wrong", or "excused" for a miss while the machine stalled."""
    incidents = [each for each in incidents if not is_final_restart(each, truth)]
    strict = [each for each in incidents if not busy_machine or each["cause"] in NEVER_FROM_STALLS]
    if any(blames_wrongly(each, truth) for each in strict):
        return "wrong"
    if truth.cause == "quiet" or any(names_fault(each, truth) for each in incidents):
        return "right"
    return "excused" if busy_machine and truth.machine_stall > 0.1 else "missed"
