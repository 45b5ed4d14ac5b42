"""The frames of sections 2 and 5 of docs/protocol.md."""

FRAME_BYTES_MAX = 262_144
MESSAGES = {"heartbeat": {"round", "promise_us", "cause"}, "heartbeat_reply": {"round"},
            "vote_request": {"pre", "asked", "round", "promise_us"},
            "vote_reply": {"pre", "asked", "round", "ballot"},
            "release": {"incarnation", "term", "reason"}, "notice": {"cause"},
            "rejected": {"refusal"}}
ENVELOPE = {"saves": int, "term": int, "stamp": dict, "body": dict}


def fault_in(frame):
    """Returns why the frame is invalid, or None. This example checks only some of the rules."""
    if not isinstance(frame, dict) or not isinstance(frame.get("type"), str):
        return "no object with a type"
    if frame["type"] not in MESSAGES:
        return None
    for key, kind in ENVELOPE.items():
        if not isinstance(frame.get(key), kind):
            return f"{key}: is missing, or no {kind.__name__}"
    missing = MESSAGES[frame["type"]] - frame["body"].keys()
    return f"body: {', '.join(sorted(missing))}: is missing" if missing else None
