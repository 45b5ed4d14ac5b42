"""Reads the pages in docs/, so that tests can run the documented commands."""

import re

from . import ROOT

DOCS = ROOT / "docs"


def section(page, title):
    """Returns the text under this second-level heading of a page."""
    text = (DOCS / page).read_text(encoding="utf-8")
    found = re.search(rf"(?ms)^## {re.escape(title)}$(.*?)(?=^## |\Z)", text)
    assert found, f"expected {page} to have the section {title!r}"
    return found[1]
