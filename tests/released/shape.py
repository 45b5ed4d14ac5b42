"""Compares the output of two binaries by its keys and value types, ignoring the values."""

import re

# These keys have enumerated values that programs match on, so a released value must not change.
WORDS = {"mode", "role", "cause_code", "type", "key", "containment", "code", "status", "word",
         "Content-Type", "in_force", "confirmed"}
KINDS = {"id": "[0-9a-f]{16}", "time": r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z",
         "address": r"(localhost|[0-9.]+|\[[0-9a-f:]+\]):\d+", "number": r"\d+"}
# A node that sees no goose keeps cycling through these roles, so they are treated as one.
SEARCHING = {"follower", "pre_candidate", "candidate"}


def kind_of(key, value):
    if key == "role" and value in SEARCHING:
        return "the word follower"
    if key in WORDS:
        return f"the word {value}"
    if isinstance(value, str):
        return next((name for name, how in KINDS.items() if re.fullmatch(how, value)), "text")
    return {dict: "object", list: "list", int: "integer", bool: "yes or no",
            type(None): "null"}.get(type(value), type(value).__name__)


def shape_of(value, path="", key="", shape=None):
    """Maps each JSON path to the kinds of value found there. A list's entries share one path."""
    shape = {} if shape is None else shape
    shape.setdefault(path, set()).add(kind_of(key, value))
    if isinstance(value, dict):
        for name, inner in value.items():
            shape_of(inner, f"{path}/{name}", name, shape)
    if isinstance(value, list):
        for inner in value:
            shape_of(inner, f"{path}[]", key, shape)
    return shape


def broken(released, present):
    """Yields a description of each incompatible change. New keys and enum values are allowed."""
    old, new = shape_of(released), shape_of(present)
    for path, kinds in old.items():
        if path not in new:
            yield f"{path} is missing"
        elif not kinds <= new[path]:
            yield f"{path} was {', '.join(sorted(kinds))}, and is {', '.join(sorted(new[path]))}"
        elif any(not it.startswith("the word") for it in new[path] - kinds):
            yield f"{path} was only {', '.join(sorted(kinds))}, and is also " \
                f"{', '.join(sorted(new[path] - kinds))}"
